using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A delay that outlives the process. It keeps its length, so that a clock that is set back cannot extend it by hours.</summary>
/// <param name="At">Its end on this peer's clock; 0 if there is no delay.</param>
/// <param name="Length">Its length in milliseconds.</param>
internal readonly record struct RetryTime(long At, long Length)
{
    public static RetryTime After(long now, TimeSpan delay) => new(now + (long)delay.TotalMilliseconds, (long)delay.TotalMilliseconds);

    public static RetryTime Read(ref BinaryFieldReader fields) => new(fields.ReadNumber(), fields.ReadNumber());

    public TimeSpan Left(long now) => TimeSpan.FromMilliseconds(Math.Clamp(At - now, 0, Length));

    public void Write(ArrayBufferWriter<byte> output)
    {
        output.WriteNumber(At);
        output.WriteNumber(Length);
    }
}
