using System.Diagnostics;
using System.Globalization;

namespace PeerPigeon.Bench.Gossip;

/// <summary>A message that carries its number, and when it was sent.</summary>
/// <param name="Number">From 0, without gaps.</param>
/// <param name="SentAt">A timestamp of <see cref="Stopwatch"/>.</param>
internal readonly record struct NumberedMessage(int Number, long SentAt)
{
    /// <summary>Characters of a message, a byte each.</summary>
    public const int Length = 300;

    private const char Mark = '#';

    /// <summary>The content as it is sent. It needs no escapes in JSON.</summary>
    public string ToContent() => string.Create(CultureInfo.InvariantCulture, $"{Mark}{Number}{Mark}{SentAt}{Mark}").PadRight(Length, 'x');

    /// <summary>Finds it in the line that a peer writes when it hears it; nothing before the content has the mark.</summary>
    public static NumberedMessage Of(string line)
    {
        int number = line.IndexOf(Mark) + 1, time = line.IndexOf(Mark, number) + 1, end = line.IndexOf(Mark, time);
        return new(
            int.Parse(line.AsSpan(number, time - 1 - number), NumberStyles.None, CultureInfo.InvariantCulture),
            long.Parse(line.AsSpan(time, end - time), NumberStyles.None, CultureInfo.InvariantCulture));
    }
}
