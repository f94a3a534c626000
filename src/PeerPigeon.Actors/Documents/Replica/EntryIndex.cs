using System.Collections.Immutable;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Encodes and decodes the binary form of an entry head, which is stored beside the entry so that startup reads no values.</summary>
/// <remarks>It is derived data: an index in another format, or created with other keys, is rebuilt from the entry.</remarks>
/// <param name="encryption">Encrypts names and amounts in a private network.</param>
internal sealed class EntryIndex(DocumentEncryption encryption)
{
    private const byte Format = 1;

    /// <summary>Reads only <see cref="EntryHead.Name"/>, which needs no key.</summary>
    /// <returns>Null if the entry has to be read instead.</returns>
    public static string? ReadName(byte[] index)
    {
        if (index is not [Format, ..])
            return null;
        using BinaryReader input = new(new MemoryStream(index), Encoding.UTF8);
        input.BaseStream.Position = sizeof(byte) + sizeof(ulong);
        return input.ReadString();
    }

    public byte[] Encode(EntryHead head) => Write(output =>
    {
        output.Write(Format);
        output.Write(encryption.KeysId);
        output.Write(head.Name);
        output.Write((byte)head.Kind);
        output.Write(head.Item);
        Span<byte> writer = stackalloc byte[PeerId.ByteLength];
        head.Writer.CopyTo(writer);
        output.Write(writer);
        output.Write(head.Writer == head.Writer.ToLowerCase() ? "" : head.Writer.ToString());
        foreach (ulong number in (ReadOnlySpan<ulong>)[head.Place, head.Fingerprint, head.Id, head.Lineage, head.Parent])
            output.Write(number);
        foreach (long number in (ReadOnlySpan<long>)[head.Time, head.Life, head.Size, head.Parts])
            output.Write7BitEncodedInt64(number);
        output.Write((byte)head.Traits);
        Write(output, head.Causality);
        Write(output, [.. (head.Ended?.Ranges ?? []).Select(range => new Dot((ulong)range.From, range.To))]);
        byte[] description = encryption.SealIndex(Write(inner =>
        {
            inner.Write(head.Description.Label ?? "");
            inner.Write7BitEncodedInt64(head.Description.Number);
            inner.Write(head.Description.IsReadable);
            inner.Write(head.Description.HasOtherReaders);
            foreach (PeerId reader in head.Description.Audience ?? [])
                inner.Write(reader.ToString());
        }));
        output.Write(description);
    });

    /// <returns>Null if the entry has to be read instead.</returns>
    public EntryHead? Decode(byte[] index)
    {
        using BinaryReader input = new(new MemoryStream(index), Encoding.UTF8);
        if (index.Length == 0 || input.ReadByte() != Format || input.ReadUInt64() != encryption.KeysId)
            return null;
        EntryHead head = new()
        {
            Name = input.ReadString(), Kind = (DocumentKind)input.ReadByte(), Item = input.ReadString(), Writer = ReadPeer(input),
            Place = input.ReadUInt64(), Fingerprint = input.ReadUInt64(), Id = input.ReadUInt64(), Lineage = input.ReadUInt64(),
            Parent = input.ReadUInt64(), Time = input.Read7BitEncodedInt64(), Life = input.Read7BitEncodedInt64(),
            Size = (int)input.Read7BitEncodedInt64(), Parts = (int)input.Read7BitEncodedInt64(), Traits = (EntryTraits)input.ReadByte(),
            Causality = ReadCausality(input),
            Ended = ReadDots(input) is { IsEmpty: false } ranges
                ? new(ranges.Select(range => new NumberRange((long)range.Replica, range.Number)))
                : null,
        };
        if (encryption.OpenIndex(index[(int)input.BaseStream.Position..]) is not { } description)
            return null;
        head.Description = ReadDescription(description, head.Name);
        bool mayHaveBecomeReadable = encryption.MayGetKeys && head.Description.Label is null;
        if (mayHaveBecomeReadable && !head.IsDeletion && head.Kind != DocumentKind.Part)
            return null;

        // Version 0.3.0 did not list the readers.
        return head.Description is { HasOtherReaders: true, Audience: null } ? null : head;
    }

    private static byte[] Write(Action<BinaryWriter> write)
    {
        using MemoryStream bytes = new();
        using (BinaryWriter output = new(bytes, Encoding.UTF8, leaveOpen: true))
            write(output);
        return bytes.ToArray();
    }

    private static void Write(BinaryWriter output, Causality? causality)
    {
        output.Write(causality is not null);
        if (causality is null)
            return;
        Write(output, [causality.Dot]);
        output.Write7BitEncodedInt64(causality.Clock);
        Write(output, causality.Seen);
        Write(output, causality.Origins);
        output.Write7BitEncodedInt64(causality.Since);
        output.Write(causality.IsProvisional);
        output.Write7BitEncodedInt64(causality.Expires);
    }

    private static void Write(BinaryWriter output, ImmutableArray<Dot> dots)
    {
        output.Write7BitEncodedInt(dots.Length);
        foreach (Dot dot in dots)
        {
            output.Write7BitEncodedInt64(unchecked((long)dot.Replica));
            output.Write7BitEncodedInt64(dot.Number);
        }
    }

    private static EntryDescription ReadDescription(byte[] description, string name)
    {
        using BinaryReader input = new(new MemoryStream(description), Encoding.UTF8);
        string label = input.ReadString();
        if (label == name)
            label = name;      // so that both share one string
        long number = input.Read7BitEncodedInt64();
        bool isReadable = input.ReadBoolean();
        bool hasOtherReaders = input.ReadBoolean();
        List<PeerId> audience = [];
        while (input.BaseStream.Position < description.Length)
            audience.Add(PeerId.Parse(input.ReadString()));
        return new(label.Length == 0 ? null : label, number, isReadable, hasOtherReaders) { Audience = audience.Count > 0 ? [.. audience] : null };
    }

    private static PeerId ReadPeer(BinaryReader input)
    {
        PeerId id = PeerId.FromBytes(input.ReadBytes(PeerId.ByteLength));
        string spelling = input.ReadString();
        return spelling.Length == 0 ? id : PeerId.Parse(spelling);
    }

    private static Causality? ReadCausality(BinaryReader input)
    {
        bool isPresent = input.ReadBoolean();
        if (!isPresent)
            return null;
        Dot dot = ReadDots(input)[0];
        long clock = input.Read7BitEncodedInt64();
        return new(dot, clock)
        {
            Seen = ReadDots(input),
            Origins = ReadDots(input),
            Since = input.Read7BitEncodedInt64(),
            IsProvisional = input.ReadBoolean(),
            Expires = input.Read7BitEncodedInt64(),
        };
    }

    private static ImmutableArray<Dot> ReadDots(BinaryReader input)
    {
        int count = input.Read7BitEncodedInt();
        return count > 0 ? [.. Enumerable.Range(0, count).Select(_ => ReadDot(input))] : [];
    }

    private static Dot ReadDot(BinaryReader input)
    {
        ulong replica = unchecked((ulong)input.Read7BitEncodedInt64());
        return new(replica, input.Read7BitEncodedInt64());
    }
}
