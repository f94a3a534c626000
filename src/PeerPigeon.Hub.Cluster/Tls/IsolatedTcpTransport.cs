using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using Akka.Remote.Transport.DotNetty;
using PeerPigeon.Hocon;
using RemoteTransport = Akka.Remote.Transport.Transport;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Akka.Remote's TCP transport, except that a failed outbound TLS handshake fails only that connection.</summary>
/// <remarks>
/// Akka.Remote runs the coordinated shutdown of the transport's actor system whenever an outbound handshake fails, and has no setting against it. One
/// process with a bad certificate, or a port forwarder that hangs up, would shut down every process that connects to it. So the transport is given an
/// empty actor system of its own, whose coordinated shutdown does nothing. The bytes on the wire are the same. Users name this type in HOCON.
/// </remarks>
internal sealed class IsolatedTcpTransport : RemoteTransport
{
    private const string TcpTransportType = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";
    private const string FlushWait = "akka.remote.flush-wait-on-shutdown";

    private readonly ActorSystem _isolated;
    private readonly RemoteTransport _tcp;

    /// <param name="system">The actor system whose messages it carries.</param>
    /// <param name="config">The section <c>akka.remote.dot-netty.tcp</c>.</param>
    public IsolatedTcpTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        _isolated = CreateIsolatedSystem(system);
        try
        {
            _tcp = (RemoteTransport)Activator.CreateInstance(Type.GetType(TcpTransportType, throwOnError: true)!, _isolated, config)!;
        }
        catch
        {
            _ = _isolated.Terminate();
            throw;
        }
    }

    /// <inheritdoc />
    public override string SchemeIdentifier => _tcp.SchemeIdentifier;

    /// <inheritdoc />
    public override long MaximumPayloadBytes => _tcp.MaximumPayloadBytes;

    /// <inheritdoc />
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        try
        {
            (Address, TaskCompletionSource<IAssociationEventListener>) listening = await _tcp.Listen();
            // Not earlier: a failure to listen is thrown to the caller, and would be reported twice.
            _isolated.EventStream.Subscribe(_isolated.ActorOf(Props.Create<LogForwarder>(System.EventStream)), typeof(LogEvent));
            return listening;
        }
        catch
        {
            await _isolated.Terminate();
            throw;
        }
    }

    /// <inheritdoc />
    public override bool IsResponsibleFor(Address remote) => _tcp.IsResponsibleFor(remote);

    /// <inheritdoc />
    public override Task<AssociationHandle> Associate(Address remoteAddress) => _tcp.Associate(remoteAddress);

    /// <inheritdoc />
    public override async Task<bool> Shutdown()
    {
        try
        {
            return await _tcp.Shutdown();
        }
        finally
        {
            await _isolated.Terminate();
        }
    }

    private static ActorSystem CreateIsolatedSystem(ActorSystem system)
    {
        // Its only timer polls for certificates once a minute, so the scheduler need not wake a hundred times a second.
        Config config = HoconConfig.Parse(
            $$"""
            akka { loglevel = {{system.Settings.LogLevel}}, stdout-loglevel = OFF, loggers = [], log-dead-letters = off }
            akka.coordinated-shutdown { terminate-actor-system = off, run-by-actor-system-terminate = off, run-by-clr-shutdown-hook = off }
            akka.scheduler.tick-duration = 250ms
            {{FlushWait}} = "{{system.Settings.Config.GetString(FlushWait)}}"
            """);
        ActorSystemSetup setup = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config));
        if (system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true } tls)
            setup = setup.And(tls.Value);
        return ActorSystem.Create(system.Name, setup);      // the transport puts this name into every address
    }

    private sealed class LogForwarder(EventStream target) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            // The isolated system announces a shutdown that does not happen.
            if (message is LogEvent logged && logged.LogClass != typeof(CoordinatedShutdown))
                target.Publish(logged);
        }
    }
}
