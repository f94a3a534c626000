using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>A small direct-mapped cache from recurring UTF-8 text to its parsed value.</summary>
/// <remarks>Entries are immutable, so threads can share them.</remarks>
internal sealed class ParseCache<T>(int slots) where T : notnull
{
    private readonly Entry?[] _recent = new Entry?[slots];

    public bool TryFind(ReadOnlySpan<byte> utf8, [MaybeNullWhen(false)] out T reading)
    {
        Entry? entry = Volatile.Read(ref _recent[SlotOf(utf8)]);
        bool found = entry is not null && utf8.SequenceEqual(entry.Utf8);
        reading = found ? entry!.Value : default;
        return found;
    }

    public void Remember(ReadOnlySpan<byte> utf8, T reading) => Volatile.Write(ref _recent[SlotOf(utf8)], new(utf8.ToArray(), reading));

    private int SlotOf(ReadOnlySpan<byte> utf8)
    {
        ulong mixed = (ulong)utf8.Length;
        for (; utf8.Length >= sizeof(ulong); utf8 = utf8[sizeof(ulong)..])
            mixed = Mix(mixed, BinaryPrimitives.ReadUInt64LittleEndian(utf8));
        foreach (byte unit in utf8)
            mixed = Mix(mixed, unit);
        return (int)((mixed >> 32) % (ulong)_recent.Length);
    }

    private static ulong Mix(ulong mixed, ulong next)
    {
        mixed = (mixed ^ next) * 0x9E3779B97F4A7C15UL;
        return mixed ^ (mixed >> 29);
    }

    /// <summary>One cached text with its parsed value.</summary>
    private sealed record Entry(byte[] Utf8, T Value);
}
