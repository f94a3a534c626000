namespace PeerPigeon.WebRtc;

/// <summary>Validates <see cref="RtcOptions"/>.</summary>
internal static class RtcOptionsValidator
{
    private const int SmallestPacketBytes = 512;
    private const int LargestPacketBytes = 8192;
    private const int ChannelLimit = 500;

    /// <summary>Returns the options if they are valid.</summary>
    /// <exception cref="ArgumentException">An option is invalid; the message names it, its value and its range.</exception>
    public static RtcOptions Check(RtcOptions options)
    {
        Within(options, nameof(options.Port), options.Port, 0, ushort.MaxValue);
        Within(options, nameof(options.MaxMessageBytes), options.MaxMessageBytes, 1, 1 << 30);
        Within(options, nameof(options.SendLimit), options.SendLimit, 1, long.MaxValue);
        Within(options, nameof(options.LowWater), options.LowWater, 0, options.SendLimit);
        Within(options, nameof(options.ReceiveWindow), options.ReceiveWindow, 2L * options.MaxMessageBytes, int.MaxValue);
        Within(options, nameof(options.MaxPacketBytes), options.MaxPacketBytes, SmallestPacketBytes, LargestPacketBytes);
        if (options.MaxPacketBytes % 4 != 0)
            throw new ArgumentException($"{nameof(options.MaxPacketBytes)} {options.MaxPacketBytes} is not a multiple of 4", nameof(options));
        Within(options, nameof(options.MaxConnections), options.MaxConnections, 1, 1_000_000);
        Within(options, nameof(options.MaxChannels), options.MaxChannels, 1, ChannelLimit);
        Within(options, nameof(options.ConnectTimeout), options.ConnectTimeout.TotalMilliseconds, 1, int.MaxValue);
        Within(options, nameof(options.CloseTimeout), options.CloseTimeout.TotalMilliseconds, 0, int.MaxValue);
        Within(options, nameof(options.SilenceTimeout), options.SilenceTimeout.TotalMilliseconds, 100, int.MaxValue);
        if (!Enum.IsDefined(options.Dtls))
            throw new ArgumentException($"{nameof(options.Dtls)} {options.Dtls} is not Auto, OpenSsl or Managed", nameof(options));
        if (options is { RelayOnly: true, HasPacketRelay: false }
            && !options.IceServers.SelectMany(server => server.Parse()).Any(address => address.IsTurn))
            throw new ArgumentException(
                $"{nameof(options.RelayOnly)} needs a TURN server among {nameof(options.IceServers)}, or no connection can be established",
                nameof(options));
        return options;
    }

    private static void Within(RtcOptions options, string name, double value, double min, double max)
    {
        if (value < min || value > max)
            throw new ArgumentException($"{name} {value:0.###} must be from {min:0.###} to {max:0.###}", nameof(options));
    }
}
