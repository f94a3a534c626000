using Akka.Configuration;

namespace PeerPigeon.Hocon;

/// <summary>
/// Typed access to settings by path (<c>"peerpigeon.fallback.delay"</c>; quote a segment that contains a dot). A missing path returns the given
/// default. An invalid value throws <see cref="ConfigurationException"/> with the path, the value and the expected format.
/// </summary>
/// <param name="root">An object; its keys are the first segments.</param>
public sealed class HoconSettings(HoconValue root)
{
    /// <summary>Creates settings from an actor system's configuration.</summary>
    /// <param name="config">The whole configuration.</param>
    /// <param name="section">The first segment of all paths that will be read; the rest of the configuration is left out.</param>
    public static HoconSettings Of(Config config, string section)
    {
        ArgumentNullException.ThrowIfNull(config);
        ArgumentNullException.ThrowIfNull(section);
        return new(AkkaValues.From(config, section));
    }

    /// <summary>Whether there is a value at <paramref name="path"/>, even a null one.</summary>
    public bool HasPath(string path) => Find(path) is not null;

    /// <summary>The value at <paramref name="path"/>; null where it is missing.</summary>
    public HoconValue? GetValue(string path) => Find(path);

    /// <summary>The object at <paramref name="path"/> as settings of its own; null where it is missing.</summary>
    public HoconSettings? GetSection(string path) => Find(path) is { } value ? new(value) : null;

    /// <summary>The text at <paramref name="path"/>; null also where the value is null, an object or an array.</summary>
    public string? GetString(string path, string? otherwise = null) => Find(path) is { } value ? value.GetString() : otherwise;

    /// <summary>true, on, yes; false, off, no.</summary>
    /// <exception cref="ConfigurationException">The value is none of these.</exception>
    public bool GetBoolean(string path, bool otherwise = false) => Find(path) is { } value ? HoconScalar.Boolean(value, path) : otherwise;

    /// <summary>A whole number of 32 bits.</summary>
    /// <exception cref="ConfigurationException">The value is not an integer, or does not fit.</exception>
    public int GetInt(string path, int otherwise = 0) => Find(path) is { } value ? HoconScalar.Integer<int>(value, path) : otherwise;

    /// <summary>A number with a point as decimal separator.</summary>
    /// <exception cref="ConfigurationException">The value is not a number.</exception>
    public double GetDouble(string path, double otherwise = 0) => Find(path) is { } value ? HoconScalar.Real<double>(value, path) : otherwise;

    /// <summary>
    /// A duration: a non-negative number and one of ns, us, ms, s, m, h, d or their long names, or <c>"00:01:00"</c>. Only 0 needs no unit.
    /// </summary>
    /// <param name="path">The setting's path.</param>
    /// <param name="otherwise">The default for a missing path.</param>
    /// <param name="allowInfinite">Whether <c>infinite</c> is taken, as <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <exception cref="ConfigurationException">The value is not a duration.</exception>
    public TimeSpan GetTimeSpan(string path, TimeSpan otherwise = default, bool allowInfinite = true) =>
        Find(path) is { } value ? HoconUnits.Duration(value, path, allowInfinite) : otherwise;

    /// <summary>Bytes: kB, MB, GB are powers of 1,000; k, KiB, MiB, GiB are powers of 1,024; without a unit, bytes. Null for an empty text.</summary>
    /// <exception cref="ConfigurationException">The value is not a size.</exception>
    public long? GetByteSize(string path, long? otherwise = null) => Find(path) is { } value ? HoconUnits.ByteSize(value, path) : otherwise;

    /// <summary>An array of strings; an empty list for a missing path.</summary>
    /// <exception cref="ConfigurationException">The value is not an array of strings.</exception>
    public IReadOnlyList<string> GetStringList(string path) => Find(path) is { } value ? HoconScalar.Strings(value, path) : [];

    private HoconValue? Find(string path)
    {
        HoconValue? value = root;
        foreach (var key in HoconPath.Split(path))
            value = value?.GetChildObject(key);
        return value;
    }
}
