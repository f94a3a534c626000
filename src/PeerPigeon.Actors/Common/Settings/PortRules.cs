using System.Globalization;
using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>A TCP server that members reach as a service: <c>SERVICE=HOST:PORT</c>, or <c>SERVICE=PORT</c> on loopback.</summary>
internal sealed record ExposeRule(string Service, string Host, int Port)
{
    public const string NeedsPrivateNetwork = "anyone who knows the network's name could reach an exposed port; use a private network "
        + "(--network-key-file) or a managed one";

    private const string DefaultHost = "127.0.0.1";

    public string Address => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    /// <exception cref="FormatException">The message says what is wrong.</exception>
    public static ExposeRule Parse(string text)
    {
        if (text.Split('=', 2, StringSplitOptions.TrimEntries) is not [var service, var target]
            || PortText.Split(target) is not (var host, > 0 and var port)
            || Uri.CheckHostName(host ?? DefaultHost) == UriHostNameType.Unknown)
            throw new FormatException($"{Labels.Quote(text)} must be SERVICE=HOST:PORT with a port from 1 to 65535, such as ssh=127.0.0.1:22");
        return ServiceNames.Validate(service) is { } error ? throw new FormatException(error) : new(service, host ?? DefaultHost, port);
    }
}

/// <summary>A local TCP port that leads to a member's service: <c>[IP:]PORT=MEMBER/SERVICE</c>.</summary>
internal sealed record ForwardRule(IPEndPoint Listen, To Member, string Service)
{
    /// <exception cref="FormatException">The message says what is wrong.</exception>
    public static ForwardRule Parse(string text)
    {
        if (text.Split('=', 2, StringSplitOptions.TrimEntries) is not [var listen, var target] || PortText.Split(listen) is not var (host, port)
            || !IPAddress.TryParse(host is null or "localhost" ? "127.0.0.1" : host, out IPAddress? address))
            throw new FormatException($"{Labels.Quote(text)} must be [IP:]PORT=MEMBER/SERVICE with a port up to 65535, such as 2222=shop-31/ssh");
        (To member, string service) = ParseTarget(target);
        return new(new IPEndPoint(address, port), member, service);
    }

    /// <summary>Parses <c>MEMBER/SERVICE</c>.</summary>
    /// <exception cref="FormatException">The message says what is wrong.</exception>
    public static (To Member, string Service) ParseTarget(string text)
    {
        int slash = text.LastIndexOf('/');
        string member = text[..Math.Max(slash, 0)];
        string service = text[(slash + 1)..];
        string? error = slash < 1 ? $"{Labels.Quote(text)} must be MEMBER/SERVICE, such as shop-31/ssh"
            : (PeerId.TryParse(member, out _) ? null : Labels.ValidateName(member)) ?? ServiceNames.Validate(service);
        return error is null ? (To.Parse(member), service) : throw new FormatException(error);
    }
}

/// <summary>Splits <c>[HOST:]PORT</c>, where an IPv6 address is in brackets.</summary>
file static class PortText
{
    public static (string? Host, int Port)? Split(string text)
    {
        int colon = text.LastIndexOf(':');
        string? host = colon < 0 ? null : text[..colon];
        bool isBracketed = host is ['[', .., ']'];
        return ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)
            && (isBracketed || host?.Contains(':', StringComparison.Ordinal) != true)
            ? (isBracketed ? host![1..^1] : host, port)
            : null;
    }
}
