using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace PeerPigeon.WebRtc;

/// <summary>Writes and parses the subset of DNS that mDNS and DNS-SD need (RFC 1035 §4, RFC 6762 §18).</summary>
/// <remarks>
/// <code>
/// | id (16) | flags (16) | questions (16) | answers (16) | authorities (16) | additional (16) |
/// question: name, type (16), class (16)
/// record:   name, type (16), class (16), time to live (32), length (16), data
/// name:     labels of a length byte (1 to 63) and bytes, ended by 0, or by 11 and a 14-bit offset of the rest
/// </code>
/// </remarks>
internal static class DnsCodec
{
    /// <summary>Bytes of the largest message that is read (RFC 6762 §17).</summary>
    public const int MaxBytes = 9_000;

    private const int HeaderBytes = 12, MaxName = 253, MaxLabel = 63, MaxEntries = 64, MaxJumps = 16;
    private const int ClassIn = 1, ClassAny = 255, Pointer = 0xC0, AuthoritativeResponse = 0x8400, Truncated = 0x0200;

    /// <summary>The top bit of the class: unicast-response in a question, cache-flush in a record.</summary>
    private const int TopBit = 0x8000;

    /// <summary>Whether DNS can carry the name.</summary>
    public static bool IsValidName(string name) =>
        name.Length <= MaxName && Ascii.IsValid(name) && name.Split('.').All(label => label.Length is > 0 and <= MaxLabel);

    /// <summary>Encodes a message whose names are valid.</summary>
    public static byte[] Write(DnsMessage message)
    {
        var writer = new Writer();
        int flags = (message.IsResponse ? AuthoritativeResponse : 0) | (message.IsTruncated ? Truncated : 0);
        writer.Numbers(message.Id, flags, message.Questions.Length, message.Records.Length, 0, 0);
        foreach (DnsQuestion question in message.Questions)
        {
            writer.Name(question.Name);
            writer.Numbers((int)question.Type, ClassIn | (question.WantsUnicast ? TopBit : 0));
        }

        foreach (DnsRecord record in message.Records)
            writer.Record(record);
        return writer.ToArray();
    }

    /// <summary>Reads a message up to its end or its first malformed entry. Records of other types and classes are skipped.</summary>
    /// <returns>False unless it is a standard query or a successful response.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out DnsMessage? message)
    {
        message = null;
        if (bytes.Length < HeaderBytes || (bytes[2] & 0x78) != 0 || (bytes[3] & 0x0F) != 0)
            return false;
        ImmutableArray<DnsQuestion>.Builder questions = ImmutableArray.CreateBuilder<DnsQuestion>();
        ImmutableArray<DnsRecord>.Builder records = ImmutableArray.CreateBuilder<DnsRecord>();
        int at = HeaderBytes, questionsLeft = Number(bytes, 4);
        for (; questionsLeft > 0 && questions.Count < MaxEntries && ReadName(bytes, ref at) is { } name && at + 4 <= bytes.Length; at += 4)
        {
            questionsLeft--;
            if ((Number(bytes, at + 2) & ~TopBit) is ClassIn or ClassAny)
                questions.Add(new(name, (DnsType)Number(bytes, at)) { WantsUnicast = Number(bytes, at + 2) >= TopBit });
        }

        int recordsLeft = questionsLeft > 0 ? 0 : Math.Min(Number(bytes, 6) + Number(bytes, 8) + Number(bytes, 10), MaxEntries);
        for (; recordsLeft > 0 && ReadName(bytes, ref at) is { } name && at + 10 <= bytes.Length; recordsLeft--)
        {
            int start = at + 10, end = start + Number(bytes, at + 8), kind = Number(bytes, at + 2);
            if (end > bytes.Length)
                break;
            if ((kind & ~TopBit) == ClassIn && ReadData(bytes[..end], start, name, (DnsType)Number(bytes, at)) is { } record)
                records.Add(record with { Ttl = BinaryPrimitives.ReadUInt32BigEndian(bytes[(at + 4)..]), IsUnique = kind >= TopBit });
            at = end;
        }

        message = new(Number(bytes, 0), IsResponse: bytes[2] >= 0x80, questions.DrainToImmutable(), records.DrainToImmutable())
        {
            IsTruncated = (Number(bytes, 2) & Truncated) != 0,
        };
        return true;
    }

    private static ushort Number(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt16BigEndian(bytes[at..]);

    // The data ends where the bytes do. Names in it may point to anything before it.
    private static DnsRecord? ReadData(ReadOnlySpan<byte> bytes, int at, string name, DnsType type)
    {
        switch (type, bytes.Length - at)
        {
            case (DnsType.A, 4) or (DnsType.Aaaa, 16):
                return new AddressRecord(name, new(bytes[at..]));
            case (DnsType.Ptr, _):
                return ReadName(bytes, ref at) is { } target ? new PointerRecord(name, target) : null;
            case (DnsType.Srv, > 6):
                int hostAt = at + 6;
                return ReadName(bytes, ref hostAt) is { } host ? new ServiceRecord(name, host, Number(bytes, at + 4)) : null;
            case (DnsType.Txt, _):
                List<string> texts = [];
                for (; texts.Count < MaxEntries && at < bytes.Length && at + bytes[at] < bytes.Length; at += 1 + bytes[at])
                    texts.Add(Encoding.Latin1.GetString(bytes.Slice(at + 1, bytes[at])));
                return new TextRecord(name, [.. texts]);
            default:
                return null;
        }
    }

    /// <summary>Reads a name and moves behind it; null if it is malformed.</summary>
    private static string? ReadName(ReadOnlySpan<byte> bytes, ref int at)
    {
        Span<char> name = stackalloc char[MaxName + 1];
        for (int next = at, length = 0, jumps = 0; next < bytes.Length;)
        {
            int label = bytes[next];
            if (label >= Pointer)
            {
                // Pointers must go backwards and are limited in number, which rules out loops.
                int target = next + 1 < bytes.Length ? Number(bytes, next) & ~(Pointer << 8) : next;
                if (target >= next || jumps == MaxJumps)
                    return null;
                at = jumps++ == 0 ? next + 2 : at;
                next = target;
                continue;
            }

            if (label == 0)
            {
                at = jumps == 0 ? next + 1 : at;
                return new(name[..Math.Max(length - 1, 0)]);
            }

            if (label > MaxLabel || next + label >= bytes.Length || length + label > MaxName)
                return null;
            Encoding.Latin1.GetChars(bytes.Slice(next + 1, label), name[length..]);
            name.Slice(length, label).Replace('.', '\0');      // a dot within a label must not pass for a separator
            name[length + label] = '.';
            length = length + label + 1;
            next = next + label + 1;
        }

        return null;
    }

    private sealed class Writer
    {
        private readonly List<byte> _bytes = [];
        private readonly Dictionary<string, int> _offsets = new(StringComparer.Ordinal);

        public byte[] ToArray() => [.. _bytes];

        public void Numbers(params ReadOnlySpan<int> numbers)
        {
            foreach (int number in numbers)
                _bytes.AddRange((byte)(number >> 8), (byte)number);
        }

        public void Name(string name)
        {
            for (string? rest = name; rest is not null;)
            {
                if (!_offsets.TryAdd(rest, _bytes.Count))
                {
                    Numbers((Pointer << 8) | _offsets[rest]);
                    return;
                }

                string[] parts = rest.Split('.', 2);
                Text(parts[0]);
                rest = parts.ElementAtOrDefault(1);
            }

            _bytes.Add(0);
        }

        public void Record(DnsRecord record)
        {
            Name(record.Name);
            Numbers((int)record.Type, ClassIn | (record.IsUnique ? TopBit : 0), (int)(record.Ttl >> 16), (int)record.Ttl, 0);
            int start = _bytes.Count;
            switch (record)
            {
                case AddressRecord address:
                    _bytes.AddRange(address.Address.GetAddressBytes());
                    break;
                case PointerRecord pointer:
                    Name(pointer.Target);
                    break;
                case ServiceRecord service:
                    Numbers(0, 0, service.Port);
                    _offsets.Clear();      // conventional resolvers do not expect a compressed host (RFC 6762 §18.14)
                    Name(service.Host);
                    break;
                case TextRecord text:
                    foreach (string one in text.Texts)
                        Text(one);
                    break;
            }

            int length = _bytes.Count - start;
            _bytes[start - 2] = (byte)(length >> 8);
            _bytes[start - 1] = (byte)length;
        }

        private void Text(string text) => _bytes.AddRange([checked((byte)text.Length), .. Encoding.Latin1.GetBytes(text)]);
    }
}
