using System.Globalization;
using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub;

/// <summary>Reads single settings, and throws an exception that names the allowed range if a value is outside it.</summary>
internal static class Read
{
    public static readonly TimeSpan LongestTime = TimeSpan.FromDays(400);

    public static HoconSettings Section(HoconSettings config, string key) =>
        config.GetSection(key) ?? throw new ConfigurationException($"peerpigeon.hub: the section '{key}' is missing, or is not a section");

    public static int Count(HoconSettings config, string key, int min, int max = int.MaxValue)
    {
        int value = config.GetInt(key);
        return value >= min && value <= max ? value : throw Refuse(key, value, max == int.MaxValue ? $"at least {min}" : $"{min} to {max}");
    }

    public static long Bytes(HoconSettings config, string key, long min, long max)
    {
        long value = config.GetByteSize(key) ?? throw new ConfigurationException($"peerpigeon.hub: '{key}' is missing; give a size such as 1MiB");
        return value >= min && value <= max
            ? value
            : throw Refuse(key, value, string.Create(CultureInfo.InvariantCulture, $"{min} to {max} bytes"));
    }

    /// <summary>Reads on, off or auto.</summary>
    public static bool Switch(HoconSettings config, string key, bool auto) => config.GetString(key) switch
    {
        "auto" => auto,
        "on" or "true" or "yes" => true,
        "off" or "false" or "no" => false,
        var other => throw Refuse(key, $"'{other}'", "on, off or auto"),
    };

    public static TimeSpan Time(HoconSettings config, string key)
    {
        TimeSpan value = config.GetTimeSpan(key);
        return value > TimeSpan.Zero && value < LongestTime ? value : throw Refuse(key, value, "more than 0 and less than 400 days");
    }

    private static ConfigurationException Refuse(string key, object value, string bound) =>
        new(string.Create(CultureInfo.InvariantCulture, $"peerpigeon.hub: '{key}' is {value} and must be {bound}"));
}
