using System.Diagnostics;
using System.Globalization;

namespace PeerPigeon.Bench.Gossip;

/// <summary>A benchmark message that carries its sequence number and its send time.</summary>
/// <param name="Number">From 0, without gaps.</param>
/// <param name="SentAt">A timestamp of <see cref="Stopwatch"/>.</param>
internal readonly record struct NumberedMessage(int Number, long SentAt)
{
    /// <summary>The length of the content, in ASCII characters.</summary>
    public const int Length = 300;

    private const char Mark = '#';

    /// <summary>The content as it is sent. It needs no escapes in JSON.</summary>
    public string ToContent() => string.Create(CultureInfo.InvariantCulture, $"{Mark}{Number}{Mark}{SentAt}{Mark}").PadRight(Length, 'x');

    /// <summary>Extracts the message from a peer's <c>message</c> event. The marker does not occur before the content.</summary>
    public static NumberedMessage Of(string line)
    {
        int number = line.IndexOf(Mark) + 1, time = line.IndexOf(Mark, number) + 1, end = line.IndexOf(Mark, time);
        return new(
            int.Parse(line.AsSpan(number, time - 1 - number), NumberStyles.None, CultureInfo.InvariantCulture),
            long.Parse(line.AsSpan(time, end - time), NumberStyles.None, CultureInfo.InvariantCulture));
    }
}
