using System.Collections;

namespace PeerPigeon.TestKit;

/// <summary>Formats actor messages for assertion failures.</summary>
internal static class Show
{
    private const int Longest = 20;

    public static string One(object? message) => message switch
    {
        null => "null",
        string text => $"\"{text}\"",
        _ => $"{message} ({message.GetType().Name})",
    };

    public static string Type<T>() => $"a message of type {typeof(T).Name}";

    public static string List(IEnumerable messages)
    {
        string[] shown = [.. messages.Cast<object?>().Select(One)];
        return shown.Length switch
        {
            0 => "nothing",
            > Longest => $"{string.Join(", ", shown.Take(Longest))} and {shown.Length - Longest} more",
            _ => string.Join(", ", shown),
        };
    }

    /// <summary>Formats the hint that a test passed to an assertion.</summary>
    public static string Hint(string? hint) => string.IsNullOrEmpty(hint) ? "" : $" ({hint})";
}
