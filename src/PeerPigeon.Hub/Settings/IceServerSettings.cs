using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Akka.Configuration;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary><c>peerpigeon.hub.ice-servers</c> and <c>turn</c>: the other servers that the hub advertises to its clients.</summary>
internal sealed class IceServerSettings
{
    private readonly ImmutableArray<(RtcIceServer Server, bool UsesSecret)> _servers;
    private readonly byte[] _secret;
    private readonly TimeSpan _lifetime;

    private IceServerSettings(HoconSettings hub)
    {
        _secret = Encoding.UTF8.GetBytes(hub.GetString("turn.secret") ?? "");
        _lifetime = Read.Time(hub, "turn.credential-lifetime");
        ServesAnonymous = hub.GetBoolean("turn.anonymous");
        _servers = [.. hub.GetStringList("ice-servers").Select(Parse)];
        if (_servers.Length > IceServersData.MaxServers)
            throw new ConfigurationException($"peerpigeon.hub.ice-servers has {_servers.Length} entries; peers accept at most {IceServersData.MaxServers}");
        if (_secret.Length > 0 && !_servers.Any(entry => entry.UsesSecret))
            throw Unused("turn.secret (--turn-secret-file) is set, but ice-servers has no TURN server without credentials of its own");
        if (ServesAnonymous && !HasTurn)
            throw Unused("turn.anonymous (--turn-anonymous) is on, but ice-servers has no TURN server");
    }

    /// <summary>Whether clients that are not authenticated get TURN credentials.</summary>
    public bool ServesAnonymous { get; }

    public bool HasTurn => _servers.Any(entry => entry.Server.IsTurn);

    /// <returns>Null if no server is configured.</returns>
    public static IceServerSettings? From(HoconSettings hub) => new IceServerSettings(hub) is { _servers.IsEmpty: false } settings ? settings : null;

    /// <summary>Adds the servers that a client may use to the hub's reply.</summary>
    public IceServersData AddTo(IceServersData reply, PeerId client, bool isAuthenticated, DateTimeOffset now)
    {
        var granted = _servers.Where(entry => !entry.Server.IsTurn || isAuthenticated || ServesAnonymous).ToArray();
        return reply with
        {
            Servers =
            [
                .. granted
                    .Select(entry => entry.UsesSecret ? WithCredentials(entry.Server, client, now) : entry.Server)
                    .Select(server => server.ToUrlWithCredentials()),
            ],
            RefreshAfter = granted.Any(entry => entry.UsesSecret) ? Math.Max(1, (int)(_lifetime.TotalSeconds / 2)) : null,
        };
    }

    private static ConfigurationException Unused(string problem) =>
        new($"peerpigeon.hub.{problem}; add one (--ice-server turn:HOST), or omit the setting");

    // coturn's use-auth-secret: the user name holds the expiry, and the password is its HMAC.
    private RtcIceServer WithCredentials(RtcIceServer server, PeerId client, DateTimeOffset now)
    {
        string user = string.Create(CultureInfo.InvariantCulture, $"{(now + _lifetime).ToUnixTimeSeconds()}:{client}");
#pragma warning disable CA5350 // coturn expects HMAC-SHA1, which collisions of SHA-1 do not weaken.
        return server with { Username = user, Password = Convert.ToBase64String(HMACSHA1.HashData(_secret, Encoding.UTF8.GetBytes(user))) };
#pragma warning restore CA5350
    }

    // An entry may hold a password, so errors give its position.
    private (RtcIceServer Server, bool UsesSecret) Parse(string text, int index)
    {
        string entry = $"peerpigeon.hub.ice-servers, entry {index + 1}";
        bool usesSecret = text.StartsWith("turn", StringComparison.Ordinal) && !text.Contains('@', StringComparison.Ordinal);
        string complete = usesSecret ? text.Insert(text.IndexOf(':', StringComparison.Ordinal) + 1, "user:password@") : text;
        if (!RtcIceServer.TryParse(complete, out RtcIceServer? server, out string? error))
            throw new ConfigurationException($"{entry}: {error}");
        if (usesSecret && _secret.Length == 0)
            throw new ConfigurationException($"{entry}: {server} has no credentials; write USER:PASSWORD@ before its host, or set turn.secret");
        if (server.ToUrlWithCredentials().Length > IceServersData.MaxServerLength)
            throw new ConfigurationException($"{entry} is longer than {IceServersData.MaxServerLength} characters; shorten its user or password");
        return (server, usesSecret);
    }
}
