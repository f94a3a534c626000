using System.Net;

namespace PeerPigeon.Transport;

/// <summary>Validates <see cref="DirectLinkOptions"/>.</summary>
internal static class DirectLinkOptionsValidator
{
    public const int MaxAdvertised = 4;

    public static void Check(DirectLinkOptions options)
    {
        if (options.Listen is { } listen)
            CheckListen(listen);
        if (!options.Advertise.IsDefaultOrEmpty)
        {
            Require(
                options.Advertise.Length <= MaxAdvertised,
                $"advertise has {options.Advertise.Length} URLs, and the limit is {MaxAdvertised}; remove some");
            foreach (Uri url in options.Advertise)
            {
                Require(url.IsAbsoluteUri && url.Scheme is "ws" or "wss" && url.Query.Length == 0 && url.UserInfo.Length == 0,
                    $"advertise URL '{url}' must be ws://HOST[:PORT][/PATH] or wss://…, without query or user");
                Require(!HostText.IsPort(url.Host), $"advertise URL '{url.OriginalString}' has a port in place of its host; write ws://HOST:PORT");
            }
        }

        Positive(options.HandshakeTimeout, "handshake-timeout");
        Positive(options.CallTimeout, "call-timeout");
        Positive(options.HelloTimeout, "hello-timeout");
        Positive(options.CloseTimeout, "close-timeout");
        Positive(options.KeepAliveInterval, "keep-alive-interval");
        Positive(options.KeepAliveTimeout, "keep-alive-timeout");
        Require(options.MaxFrameBytes >= 1024, $"max-frame-bytes ({options.MaxFrameBytes}) must be at least 1024");
        Require(
            options.SendLimit >= LinkCost.Of(options.MaxFrameBytes),
            $"send-limit ({options.SendLimit}) must hold one frame: max-frame-bytes + {LinkCost.PerFrame}");
        Require(options.ReceiveWindow >= 0, $"receive-window ({options.ReceiveWindow}) must not be negative");
        Require(
            options.MaxWaiting > 0 && options.MaxHalfOpen > 0 && options.MaxConnections > 0,
            "max-waiting, max-half-open and max-connections must be at least 1");
    }

    private static void CheckListen(Uri listen)
    {
        Require(listen.IsAbsoluteUri && listen.Scheme is "http" && listen.PathAndQuery is "/",
            $"listen URL '{listen}' must be http://IP:PORT or http://localhost:PORT; for TLS, use a proxy and advertise its wss URL");
        Require(!HostText.IsPort(listen.Host), $"listen URL '{listen.OriginalString}' has a port in place of its address; write http://IP:PORT");
        bool isAddress = IPAddress.TryParse(listen.DnsSafeHost, out _);
        Require(isAddress || listen.Host is "localhost", $"listen URL '{listen}' must name an IP address or localhost, not a host name");
    }

    private static void Positive(TimeSpan value, string name) => Require(value > TimeSpan.Zero, $"{name} ({value}) must be more than 0");

    private static void Require(bool holds, string otherwise, string options = "options")
    {
        if (!holds)
            throw new ArgumentException($"direct link: {otherwise}", options);
    }
}
