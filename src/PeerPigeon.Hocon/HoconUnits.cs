using System.Buffers;
using System.Collections.Frozen;
using System.Globalization;
using Akka.Configuration;

namespace PeerPigeon.Hocon;

/// <summary>Parses durations and byte sizes: a non-negative number followed by a unit.</summary>
internal static class HoconUnits
{
    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789.");

    // TimeSpan.Parse would also read "60" and "24:00:00" as that many days, and "01:30" as hours and minutes.
    private static readonly string[] ClockFormats = [@"h\:mm\:ss", @"h\:mm\:ss\.FFFFFFF", @"d\.h\:mm\:ss", @"d\.h\:mm\:ss\.FFFFFFF"];

    private static readonly FrozenDictionary<string, decimal> TicksPerUnit = Table(
        (0.01m, "ns nano nanos nanosecond nanoseconds"),
        (10m, "us micro micros microsecond microseconds"),
        (TimeSpan.TicksPerMillisecond, "ms milli millis millisecond milliseconds"),
        (TimeSpan.TicksPerSecond, "s second seconds"),
        (TimeSpan.TicksPerMinute, "m minute minutes"),
        (TimeSpan.TicksPerHour, "h hour hours"),
        (TimeSpan.TicksPerDay, "d day days"));

    private static readonly FrozenDictionary<string, decimal> BytesPerUnit = Table(
        (1m, "b B byte bytes"),
        (1_000m, "kB kilobyte kilobytes"),
        (1L << 10, "k K Ki KiB kiB kibibyte kibibytes"),
        (1_000_000m, "MB megabyte megabytes"),
        (1L << 20, "m M Mi MiB mebibyte mebibytes"),
        (1_000_000_000m, "GB gigabyte gigabytes"),
        (1L << 30, "g G Gi GiB gibibyte gibibytes"),
        (1_000_000_000_000m, "TB terabyte terabytes"),
        (1L << 40, "t T Ti TiB tebibyte tebibytes"),
        (1_000_000_000_000_000m, "PB petabyte petabytes"),
        (1L << 50, "p P Pi PiB pebibyte pebibytes"),
        (1_000_000_000_000_000_000m, "EB exabyte exabytes"),
        (1L << 60, "e E Ei EiB exbibyte exbibytes"));

    public static TimeSpan Duration(HoconValue value, string where, bool allowInfinite)
    {
        var text = value.GetString()?.Trim();
        if (allowInfinite && string.Equals(text, "infinite", StringComparison.OrdinalIgnoreCase))
            return Timeout.InfiniteTimeSpan;
        if (TimeSpan.TryParseExact(text, ClockFormats, CultureInfo.InvariantCulture, out TimeSpan time))
            return time;

        var expected = "a duration with a unit, such as 500ms, 10s or 5m (ns, us, ms, s, m, h, d), or \"00:05:00\"" +
            (allowInfinite ? ", or infinite" : "");
        bool isBareNumber = decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal number);
        if (isBareNumber && number != 0)
            throw new ConfigurationException(HoconScalar.Fault(value, where, expected));
        return TimeSpan.FromTicks(Scaled(value, where, text, TicksPerUnit, TimeSpan.MaxValue.Ticks, expected));
    }

    public static long? ByteSize(HoconValue value, string where)
    {
        var text = value.GetString()?.Trim();
        if (text is { Length: 0 })
            return null;
        const string Expected = "a size such as 512, 64KiB or 1MB (units B, kB, MB, GB, KiB, MiB, GiB and so on; none means bytes)";
        return Scaled(value, where, text, BytesPerUnit, long.MaxValue, Expected);
    }

    private static long Scaled(HoconValue value, string where, string? text, FrozenDictionary<string, decimal> units, long max, string expected)
    {
        var factor = 1m;
        var digits = text is null ? 0 : text.AsSpan().IndexOfAnyExcept(Digits);
        var number = digits < 0 ? text : text?[..digits];
        var unit = digits < 0 ? "" : text?[digits..].TrimStart();
        if (!decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var amount)
            || (unit is { Length: > 0 } && !units.TryGetValue(unit, out factor)))
            throw new ConfigurationException(HoconScalar.Fault(value, where, expected));
        if (amount > max / factor)
            throw new ConfigurationException(
                HoconScalar.Fault(value, where, expected + string.Create(CultureInfo.InvariantCulture, $", at most {max / factor:0} of that unit")));
        return (long)Math.Round(amount * factor);
    }

    private static FrozenDictionary<string, decimal> Table(params ReadOnlySpan<(decimal Factor, string Names)> rows)
    {
        var units = new Dictionary<string, decimal>(StringComparer.Ordinal);
        foreach (var (factor, names) in rows)
            foreach (var name in names.Split(' '))
                units.Add(name, factor);
        return units.ToFrozenDictionary(StringComparer.Ordinal);
    }
}
