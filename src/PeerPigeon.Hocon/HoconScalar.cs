using System.Globalization;
using System.Numerics;
using Akka.Configuration;

namespace PeerPigeon.Hocon;

/// <summary>Converts HOCON values to booleans, numbers and string lists. <c>where</c> is the path to name in errors.</summary>
internal static class HoconScalar
{
    private const int ShownLength = 80;   // UTF-16 units of a wrong value that an error repeats

    public static bool Boolean(HoconValue value, string where) => value.GetString() switch
    {
        "true" or "on" or "yes" => true,
        "false" or "off" or "no" => false,
        _ => throw new ConfigurationException(Fault(value, where, "true, on, yes, false, off or no")),
    };

    public static T Integer<T>(HoconValue value, string where) where T : struct, IBinaryInteger<T>, IMinMaxValue<T> =>
        T.TryParse(value.GetString(), NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new ConfigurationException(
                Fault(value, where, string.Create(CultureInfo.InvariantCulture, $"a whole number from {T.MinValue} to {T.MaxValue}")));

    public static T Real<T>(HoconValue value, string where) where T : struct, INumber<T> =>
        T.TryParse(value.GetString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new ConfigurationException(Fault(value, where, "a number such as 12 or 0.5"));

    public static IReadOnlyList<string> Strings(HoconValue value, string where) =>
        List(value, where, "strings", (element, at) => element.GetString() ?? throw new ConfigurationException(Fault(element, at, "a string")));

    private static IReadOnlyList<T> List<T>(HoconValue value, string where, string what, Func<HoconValue, string, T> read) =>
        value.IsArray()
            ? [.. value.GetArray().Select((element, i) => read(element, string.Create(CultureInfo.InvariantCulture, $"{where}[{i}]")))]
            : throw new ConfigurationException(Fault(value, where, $"an array of {what} such as [a, b]"));

    public static string Fault(HoconValue value, string where, string expected) => $"{where} is {Describe(value)}; expected {expected}";

    private static string Describe(HoconValue value) => value switch
    {
        _ when value.IsObject() => "an object",
        _ when value.IsArray() => "an array",
        _ when value.GetString() is not { } text => "null",
        _ when value.GetString() is { Length: > ShownLength } text => $"\"{text[..ShownLength]}…\"",
        _ => $"\"{value.GetString()}\"",
    };
}
