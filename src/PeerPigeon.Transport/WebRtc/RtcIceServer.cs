using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace PeerPigeon.Transport;

/// <summary>A STUN or TURN server, in the URI format of RFC 7064 and RFC 7065, with the TURN credentials before an <c>@</c>.</summary>
/// <param name="IsTurn">True for a TURN server, false for a STUN server.</param>
/// <param name="Host">The host name or IP address.</param>
/// <param name="Port">The port. In a URL it defaults to 3478, or to 5349 for TLS.</param>
/// <param name="IsTcp">Whether the server is reached by TCP; TURN only.</param>
/// <param name="Username">The TURN user name; null for STUN.</param>
/// <param name="Password">The TURN password; null for STUN. Never logged.</param>
public sealed record RtcIceServer(bool IsTurn, string Host, int Port, bool IsTcp, string? Username, string? Password)
{
    private const int DefaultPort = 3478;
    private const int DefaultTlsPort = 5349;

    /// <summary>Whether the server is reached by TLS over TCP (<c>turns:</c>); TURN only.</summary>
    public bool IsTls { get; init; }

    /// <summary>
    /// Reads <c>stun:HOST[:PORT]</c>, <c>turn:USER:PASSWORD@HOST[:PORT][?transport=udp|tcp]</c> or <c>turns:USER:PASSWORD@HOST[:PORT]</c>;
    /// user and password percent-encoded.
    /// </summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out RtcIceServer? server, [NotNullWhen(false)] out string? error)
    {
        ArgumentNullException.ThrowIfNull(text);
        server = null;
        error = "an ICE server must be stun:HOST[:PORT], turn:USER:PASSWORD@HOST[:PORT][?transport=udp|tcp] or turns:USER:PASSWORD@HOST[:PORT]";
        bool isTls = text.StartsWith("turns:", StringComparison.Ordinal);
        bool isTurn = isTls || text.StartsWith("turn:", StringComparison.Ordinal);
        if (!isTurn && !text.StartsWith("stun:", StringComparison.Ordinal))
            return false;

        string rest = text[(isTls ? "turns:" : "turn:").Length..];
        string transport = isTls ? "tcp" : "udp";
        if (rest.IndexOf("?transport=", StringComparison.Ordinal) is >= 0 and var query)
        {
            transport = rest[(query + "?transport=".Length)..];
            rest = rest[..query];
        }

        string? user = null, password = null;
        if (rest.LastIndexOf('@') is >= 0 and var at)
        {
            string[] login = rest[..at].Split(':', 2);
            user = Uri.UnescapeDataString(login[0]);
            password = login.Length > 1 ? Uri.UnescapeDataString(login[1]) : null;
            rest = rest[(at + 1)..];
        }

        bool hasValidTransport = transport == "tcp" ? isTurn : transport == "udp" && !isTls;
        bool hasValidUser = isTurn || user is null;
        if (!TrySplit(rest, isTls ? DefaultTlsPort : DefaultPort, out string host, out int port) || !hasValidTransport || !hasValidUser)
            return false;
        if (isTurn && (string.IsNullOrEmpty(user) || string.IsNullOrEmpty(password)))
        {
            error = "a TURN server needs a user and a password: turn:USER:PASSWORD@HOST[:PORT]";
            return false;
        }

        error = null;
        server = new(isTurn, host, port, transport == "tcp", user, password) { IsTls = isTls };
        return true;
    }

    /// <summary>The server's URL without credentials, safe for logs.</summary>
    public override string ToString() => Url(login: "");

    /// <summary>The text that <see cref="TryParse"/> reads, with user and password.</summary>
    internal string ToUrlWithCredentials() => Url(IsTurn ? $"{Uri.EscapeDataString(Username!)}:{Uri.EscapeDataString(Password!)}@" : "");

    internal WebRtc.IceServer ToIceServer() => new(ToString()) { Username = Username, Credential = Password };

    private string Url(string login)
    {
        string scheme = IsTls ? "turns" : IsTurn ? "turn" : "stun";
        string host = Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host;
        return string.Create(CultureInfo.InvariantCulture, $"{scheme}:{login}{host}:{Port}{(IsTcp && !IsTls ? "?transport=tcp" : "")}");
    }

    /// <summary>Reads [v6]:port, v4:port or name:port; the port may be left out.</summary>
    internal static bool TrySplit(string text, int defaultPort, out string host, out int port)
    {
        port = defaultPort;
        int end = text.StartsWith('[') ? text.IndexOf(']', StringComparison.Ordinal) + 1 : text.IndexOf(':', StringComparison.Ordinal);
        host = (end > 0 ? text[..end] : text).Trim('[', ']');
        string tail = end > 0 ? text[end..] : "";
        if (HostText.IsPort(host))
            return false;
        if (tail.Length == 0)
            return host.Length > 0 && Uri.CheckHostName(host) != UriHostNameType.Unknown;
        return tail[0] == ':'
            && Uri.CheckHostName(host) != UriHostNameType.Unknown
            && int.TryParse(tail.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out port)
            && port is > 0 and <= ushort.MaxValue;
    }
}
