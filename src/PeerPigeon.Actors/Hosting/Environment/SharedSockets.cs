using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>
/// An Akka.NET extension with the resources that all meshes of an actor system share: the WebRTC socket, the listener for direct links, the hub
/// client and the signature verifier.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The actor system's shutdown disposes what it holds.")]
internal sealed class SharedSockets : IExtension
{
    private readonly Lock _starting = new();
    private readonly SettingsReader _read;
    private readonly ILoggingAdapter _log;
    private readonly Func<RtcStackOptions, IRtcStack> _rtc;
    private readonly NetworkMonitor _monitor = new(TimeProvider.System);
    private NatTraversalOptions _traversal = new(UsesRelay: false, UsesIceServers: false);
    private Task<ImmutableArray<ILinkTransport>>? _links;

    // Also has the transports that started before another one failed to.
    private readonly List<ILinkTransport> _opened = [];

    private SharedSockets(ExtendedActorSystem system)
    {
        _read = SettingsReader.Of(system.Settings.Config);
        _log = Logging.GetLogger(system, typeof(SharedSockets));
        _rtc = system.Settings.Setup.Get<WebRtcSetup>().GetOrElse(new WebRtcSetup(static options => new RtcStack(options))).Create;
        Verifier = new EcdsaSignatureVerifier();
    }

    public WebSocketSignalingConnector Signaling { get; } = new();

    public EcdsaSignatureVerifier Verifier { get; }

    /// <summary>The URLs of the STUN servers in <c>peerpigeon.webrtc.ice-servers</c>, once WebRTC has started.</summary>
    public ImmutableArray<string> StunServers { get; private set; } = [];

    /// <summary>The client for hubs, with the token of a mesh that has one.</summary>
    public ISignalingConnector SignalingOf(PeerOptions options, ManagedHubs? managed)
    {
        Func<CancellationToken, ValueTask<string?>>? read = options.HubToken is { } token ? _ => new(token) : options.HubTokenProvider;
        if (read is null)
            return Signaling;
        return managed is null ? Signaling.WithToken(options.Hubs, read) : Signaling.WithTokenFor(managed.MayReceiveToken, read);
    }

    /// <summary>Creates the NAT traversal that applies a hub's STUN servers and relay to the links of one mesh. The caller disposes it.</summary>
    /// <param name="links">The result of <see cref="LinksAsync"/>.</param>
    /// <param name="signaling">The result of <see cref="SignalingOf"/>.</param>
    public NatTraversal TraversalOf(PeerId self, ImmutableArray<ILinkTransport> links, ISignalingConnector signaling) => new(
        self, links.OfType<WebRtcLinkTransport>().FirstOrDefault()?.EndpointsOf(self), (IRelayConnector)signaling, _traversal, _monitor,
        TimeProvider.System);

    /// <summary>The sockets for the LAN discovery of one mesh.</summary>
    public ILanPort LanOf(LanSettings settings) => new SocketLan(settings.Port, settings.Interfaces, _monitor, TimeProvider.System);

    public static SharedSockets Of(ActorSystem system) => system.WithExtension<SharedSockets, Id>();

    /// <summary>Starts the link transports on first use and returns them, the preferred one first. Completes when their sockets are bound.</summary>
    /// <exception cref="ConfigurationException">A setting is invalid.</exception>
    /// <exception cref="IOException">An address cannot be bound, or a dependency of WebRTC is missing.</exception>
    public Task<ImmutableArray<ILinkTransport>> LinksAsync()
    {
        lock (_starting)
        {
            // A port that was in use for one room may be free for the next.
            if (_links is null or { IsFaulted: true })
                _links = StartAsync();
            return _links;
        }
    }

    private async Task<ImmutableArray<ILinkTransport>> StartAsync()
    {
        foreach (ILinkTransport earlier in _opened)
            await earlier.DisposeAsync();
        _opened.Clear();

        foreach (string kind in LinkSettings.Kinds(_read))
        {
            if (kind == WebRtcLinkTransport.KindName)
            {
                _opened.Add(StartWebRtc(_read.Parse(WebRtcSettings.Read)));
                continue;
            }

            var direct = new DirectLinkTransport(
                new DirectLinkOptions
                {
                    Listen = _read.Urls("direct.listen").FirstOrDefault(),
                    Advertise = _read.Urls("direct.advertise"),
                    OpenFiles = new(OpenFileLimit.OfProcess, warning => MeshLog.OpenFileLimit.To(_log, warning), TimeProvider.System),
                },
                Verifier);
            _opened.Add(direct);
            // Kestrel costs 7 MB, and a peer that offers WebRTC rarely needs it. Only a chosen address can be wrong, and must fail at the start.
            if (_opened[0] == direct || direct.Options.Listen is not { Host: "127.0.0.1", Port: 0 })
                await direct.StartAsync();
        }

        return [.. _opened];
    }

    private WebRtcLinkTransport StartWebRtc(WebRtcSettings settings)
    {
        _traversal = settings.Traversal;
        StunServers = [.. settings.Stack.IceServers.Where(server => !server.IsTurn).Select(server => server.ToString())];
        try
        {
            return new(_rtc(settings.Stack with { Trouble = text => MeshLog.WebRtcTrouble.To(_log, text) }), settings.Links, Verifier);
        }
        catch (WebRtc.OpenSslMissingException missing)
        {
            throw new IOException(missing.Message, missing);
        }
        catch (Exception error) when (error is PlatformNotSupportedException or DllNotFoundException
            or EntryPointNotFoundException or TypeInitializationException or System.Net.Sockets.SocketException)
        {
            throw new IOException(
                $"WebRTC cannot start: {error.GetBaseException().Message}; "
                + "without it, use direct links (--link direct, or peerpigeon.links = [\"direct\"])",
                error);
        }
    }

    /// <summary>Called after the last mesh has left.</summary>
    public async Task CloseAsync()
    {
        Task<ImmutableArray<ILinkTransport>>? started;
        lock (_starting)
            started = _links;
        if (started is { IsCompleted: true })
        {
            foreach (ILinkTransport link in _opened)
                await link.DisposeAsync();
        }

        _monitor.Dispose();
        Signaling.Dispose();
    }

    public sealed class Id : ExtensionIdProvider<SharedSockets>
    {
        public override SharedSockets CreateExtension(ExtendedActorSystem system) => new(system);
    }

    /// <summary>Replaces the built-in WebRTC stack.</summary>
    internal sealed class WebRtcSetup(Func<RtcStackOptions, IRtcStack> create) : Setup
    {
        public Func<RtcStackOptions, IRtcStack> Create => create;
    }
}
