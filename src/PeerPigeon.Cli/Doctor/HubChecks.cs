using System.Collections.Immutable;
using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Checks a hub's health endpoint, its session latency, and the skew between its clock and the local one.</summary>
internal sealed class HubChecks(Uri hub, TimeProvider time, Func<CancellationToken, ValueTask<string?>>? token = null)
{
    // Peers reject records with a timestamp more than five minutes in the future.
    private static readonly TimeSpan ErrorSkew = TimeSpan.FromMinutes(5), WarningSkew = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SlowHub = TimeSpan.FromSeconds(1), Timeout = TimeSpan.FromSeconds(10);

    private const string SetClock = "correct the clock here or at the hub: timedatectl set-ntp true";

    private const string FixCertificate =
        "if the URL and this machine's clock and trust store are correct, "
        + "ask the hub's operator for a valid certificate for this host name, with its full chain";
    private const string FixTls = "check the scheme and port in the URL: wss:// and https:// need a port that serves TLS";

    // The size limit for the /health response, which normally has a few hundred bytes.
    private const int MaxHealthBytes = 1 << 20;

    // Set by the HTTP check. The session uses the same TLS endpoint, but its exception does not keep the cause.
    private string? _tlsRemedy;

    /// <summary>The hub's NAT traversal services; null before <see cref="RunAsync"/>, or if no session opened.</summary>
    public HubTraversalInfo? Offer { get; private set; }

    public async Task<IReadOnlyList<Finding>> RunAsync(CancellationToken stop) =>
        [.. await HttpAsync(stop), .. await AddressCheck.RunAsync(hub, time, stop), await SocketAsync(stop)];

    private async Task<IReadOnlyList<Finding>> HttpAsync(CancellationToken stop)
    {
        using HubHttpClient pages = new(MaxHealthBytes, proxy: null, time);
        try
        {
            DateTimeOffset before = time.GetUtcNow();
            using HttpResponseMessage answer = await pages.GetAsync(hub, "health", Timeout, stop);
            DateTimeOffset after = time.GetUtcNow();
            string body = await answer.Content.ReadAsStringAsync(stop);
            return [Health(pages.Describe(answer), answer, body), Clock(ReadHubTime(answer, body), before, after)];
        }
        catch (SignalingException refused) when (refused.GetBaseException() is AuthenticationException tls)
        {
            _tlsRemedy = tls.Message.Contains("certificate", StringComparison.OrdinalIgnoreCase) ? FixCertificate : FixTls;
            string message = $"the TLS handshake with {HubAddress.Redact(hub)} failed: {HttpFault.Cause(tls, hub)}";
            return [Finding.Warning("hub", Printable.Of(message), _tlsRemedy)];
        }
        catch (SignalingException refused)
        {
            return [
                Finding.Warning(
                    "hub", Printable.Of(refused.Message), "check the URL, and that any proxy in front of the hub forwards /health")];
        }
    }

    private static Finding Health(string url, HttpResponseMessage answer, string body)
    {
        try
        {
            JObject reported = JObject.Parse(body);
            return answer.IsSuccessStatusCode
                ? Finding.Ok("hub", $"{url}: {Printable.Brief($"{reported["status"]}")}, {Counted.Of(Number(reported["connections"]), "session")}, {Counted.Of(Number(reported["networks"]), "network")}")
                : Finding.Warning("hub", $"{url} answers {(int)answer.StatusCode}{Printable.Of(HttpFault.Hint(answer))}", "check the hub's log");
        }
        catch (Newtonsoft.Json.JsonException)
        {
            return Finding.Warning(
                "hub", $"{url} answers {(int)answer.StatusCode} and is not a hub{Printable.Of(HttpFault.Hint(answer))}",
                "check the address; is this the hub, or a proxy in front of it?");
        }
    }

    private static long Number(JToken? reported) => NodeJson.Number(reported) ?? 0;

    // The /health body has millisecond precision; the Date header has only seconds.
    private static DateTimeOffset? ReadHubTime(HttpResponseMessage answer, string body)
    {
        try
        {
            using Newtonsoft.Json.JsonTextReader reader = new(new StringReader(body)) { DateParseHandling = Newtonsoft.Json.DateParseHandling.None };
            if (DateTimeOffset.TryParse((string?)JObject.Load(reader)["timestamp"],
                System.Globalization.CultureInfo.InvariantCulture, out DateTimeOffset reported))
                return reported;
        }
        catch (Newtonsoft.Json.JsonException)
        {
            // Not a hub's response; use the Date header.
        }

        return answer.Headers.Date;
    }

    private static Finding Clock(DateTimeOffset? reported, DateTimeOffset before, DateTimeOffset after)
    {
        if (reported is not { } theirs)
            return Finding.Warning("clock", "the hub does not report its time", "compare this machine's clock with another's");
        TimeSpan skew = theirs - (before + ((after - before) / 2));
        string text = $"this clock and the hub's differ by {Math.Abs(skew.TotalSeconds):0.0} s";
        return skew.Duration() >= ErrorSkew ? Finding.Error(
            "clock", $"{text}; records from peers more than {ErrorSkew.TotalMinutes:0} min ahead are refused",
            SetClock)
            : skew.Duration() >= WarningSkew ? Finding.Warning("clock", text, SetClock)
            : Finding.Ok("clock", text);
    }

    private async Task<Finding> SocketAsync(CancellationToken stop)
    {
        using WebSocketSignalingConnector connector = new(time: time);
        try
        {
            long start = time.GetTimestamp();
            ISignalingConnection connection = await connector.With(hub, token).ConnectAsync(
                hub, PeerId.FromBytes(RandomNumberGenerator.GetBytes(20)), stop);
            HandshakeReceiver receiver = new();
            connection.Start(receiver);
            SignalMessage? first = await receiver.FirstMessage.WaitAsync(Timeout, time, stop);
            TimeSpan took = time.GetElapsedTime(start);
            if (first is not null)
                Offer = await AskOfferAsync(connection, receiver, first, stop);
            connection.Close("Client disconnect");
            string text = $"{HubAddress.Redact(hub)} opens a session in {took.TotalMilliseconds:0} ms";
            return first is null ? Finding.Error(
                "session", $"{HubAddress.Redact(hub)} accepts the connection and closes it without a response", "check that this is a hub's URL, and read the hub's log")
                : took > SlowHub ? Finding.Warning("session", text, "choose a hub with lower latency")
                : Finding.Ok("session", text);
        }
        catch (Exception refused) when (refused is SignalingException or TimeoutException)
        {
            return Finding.Error(
                "session", Printable.Of(refused is TimeoutException ? $"{HubAddress.Redact(hub)} does not respond within {Timeout.TotalSeconds:0} s" : refused.Message),
                RemedyFor(HttpFault.StatusOf(refused)));
        }
    }

    private string RemedyFor(HttpStatusCode? status) => status switch
    {
        HttpStatusCode.Unauthorized when token is null => "get the hub's token from its operator, and give it with --hub-token-file FILE",
        HttpStatusCode.Unauthorized => "ask the hub's operator for the current token, and put it into the last line of --hub-token-file",
        HttpStatusCode.Forbidden => "ask the operator of the hub, or of a proxy in front of it, for access; give a token with --hub-token-file FILE",
        HttpStatusCode.ProxyAuthenticationRequired => "ask the proxy's operator for credentials, and percent-encode them in the proxy's URL",
        HttpStatusCode.TooManyRequests => "try again later, or have the hub's operator raise the limit that the error names",
        HttpStatusCode.ServiceUnavailable => "try again later; if the error persists, ask the hub's operator to check the hub and proxy logs",
        _ => _tlsRemedy ?? "check that the hub is running (pigeon hub), that the URL is correct, and that proxies forward WebSockets",
    };

    private async Task<HubTraversalInfo> AskOfferAsync(
        ISignalingConnection connection, HandshakeReceiver receiver, SignalMessage first, CancellationToken stop)
    {
        ImmutableArray<string> capabilities = ConnectedData.TryRead(first.Data, out ConnectedData? data, out _) ? data.Hub?.Capabilities ?? [] : [];
        if (!capabilities.Contains(Capabilities.IceServers))
            return new(capabilities.Contains(Capabilities.Relay), new());
        connection.TrySend(SignalCodec.Encode(SignalMessage.Create(SignalKind.IceServers)));
        return new(capabilities.Contains(Capabilities.Relay), await receiver.IceServers.WaitAsync(Timeout, time, stop));
    }

    private sealed class HandshakeReceiver : ISignalingReceiver
    {
        private readonly TaskCompletionSource<SignalMessage?> _firstMessage = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource<IceServersData> _iceServers = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The first message; null if the connection closed without one.</summary>
        public Task<SignalMessage?> FirstMessage => _firstMessage.Task;

        public Task<IceServersData> IceServers => _iceServers.Task;

        public void OnMessage(ReadOnlyMemory<byte> utf8, Action? release)
        {
            if (SignalCodec.TryDecode(utf8, ProtocolLimits.Default, out SignalMessage? message, out _))
            {
                _firstMessage.TrySetResult(message);
                if (message.Kind == SignalKind.IceServers && IceServersData.TryRead(message.Data, out IceServersData? servers, out _))
                    _iceServers.TrySetResult(servers);
            }

            release?.Invoke();
        }

        public void OnClosed(int? code, string reason)
        {
            _firstMessage.TrySetResult(null);
            _iceServers.TrySetResult(new());
        }
    }
}

/// <summary>The NAT traversal services that a hub offers.</summary>
/// <param name="HasRelay">Whether the hub has a relay.</param>
/// <param name="IceServers">Its STUN ports and the other ICE servers that it advertises.</param>
internal sealed record HubTraversalInfo(bool HasRelay, IceServersData IceServers);
