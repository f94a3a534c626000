using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

// Lists; an absent or null one is empty.
internal ref partial struct JsonFieldReader
{
    private const int LongestKnownList = 1024;      // bytes

    // Cached, because nearly all peers send the same list.
    private static readonly ParseCache<ImmutableArray<string>> KnownCapabilities = new(slots: 64);

    public ImmutableArray<string> Texts(string fieldName, int maxCount, int maxLength, JsonFieldNames? known = null)
    {
        if (Slot(fieldName).IsAbsent)
            return [];
        ImmutableArray<string>.Builder texts = ImmutableArray.CreateBuilder<string>();
        JsonScanner scanner = Elements(fieldName);
        while (scanner.TryNextElement(out JsonSlice element) && IsBelowLimit(fieldName, texts.Count, maxCount))
            texts.Add(TextOf(At(fieldName, element), fieldName, maxLength, known) ?? Missing(fieldName, ""));
        return texts.DrainToImmutable();
    }

    public ImmutableArray<string> Capabilities()
    {
        const string fieldName = "capabilities";
        ReadOnlySpan<byte> utf8 = Slot(fieldName).Of(_utf8);
        if (KnownCapabilities.TryFind(utf8, out ImmutableArray<string> known))
            return known;
        ImmutableArray<string> read = Texts(
            fieldName, ProtocolLimits.MaxCapabilities, ProtocolLimits.MaxCapabilityLength, Protocol.Capabilities.Known);
        if (_fault.Reason == RejectReason.None && utf8.Length is > 0 and <= LongestKnownList)
            KnownCapabilities.Remember(utf8, read);
        return read;
    }

    public ImmutableArray<PeerId> Peers(string fieldName, int maxCount)
    {
        // An id takes 42 bytes with its quotes, so the length of the text bounds how many can be accepted.
        int most = Math.Min(Slot(fieldName).Length / (PeerId.TextLength + 2), maxCount);
        ImmutableArray<PeerId>.Builder peers = ImmutableArray.CreateBuilder<PeerId>(most);
        JsonScanner scanner = Elements(fieldName);
        while (scanner.TryNextElement(out JsonSlice element) && IsBelowLimit(fieldName, peers.Count, maxCount))
            peers.Add(PeerOf(At(fieldName, element), fieldName) ?? default);
        return peers.DrainToImmutable();
    }

    public ImmutableArray<FrameId> FrameIds(string fieldName, int maxCount)
    {
        int most = Math.Min(Slot(fieldName).Length / (FrameId.TextLength + 2), maxCount);
        ImmutableArray<FrameId>.Builder ids = ImmutableArray.CreateBuilder<FrameId>(most);
        JsonScanner scanner = Elements(fieldName);
        while (scanner.TryNextElement(out JsonSlice element) && IsBelowLimit(fieldName, ids.Count, maxCount))
        {
            JsonSlice slice = At(fieldName, element);
            if (slice.Kind == RawJsonKind.String && !slice.Escaped && FrameId.TryParse(slice.BodyOf(_utf8), out FrameId id))
                ids.Add(id);
            else
                Refuse(
                    RejectReason.BadValue, $"{fieldName} must contain only frame ids of {FrameId.TextLength} lower-case hexadecimal characters");
        }

        return ids.DrainToImmutable();
    }

    /// <summary>Numbers from 0 up.</summary>
    public ImmutableArray<int> Ints(string fieldName, int maxCount)
    {
        ImmutableArray<int>.Builder values = ImmutableArray.CreateBuilder<int>(Math.Min(Slot(fieldName).Length / 2, maxCount));
        JsonScanner scanner = Elements(fieldName);
        while (scanner.TryNextElement(out JsonSlice element) && IsBelowLimit(fieldName, values.Count, maxCount))
        {
            JsonSlice slice = At(fieldName, element);
            if (slice.Kind == RawJsonKind.Number && JsonNumber.TryInteger(slice.Of(_utf8), 0, int.MaxValue, out long value))
                values.Add((int)value);
            else
                Refuse(RejectReason.BadNumber, $"{fieldName} must contain only integers from 0 to {int.MaxValue}");
        }

        return values.DrainToImmutable();
    }

    /// <summary>Reads a list of unparsed values of any kind.</summary>
    public ImmutableArray<RawJson> Values(string fieldName, int maxCount)
    {
        if (Slot(fieldName).IsAbsent)
            return [];
        ImmutableArray<RawJson>.Builder values = ImmutableArray.CreateBuilder<RawJson>();
        JsonScanner scanner = Elements(fieldName);
        while (scanner.TryNextElement(out JsonSlice element) && IsBelowLimit(fieldName, values.Count, maxCount))
        {
            JsonSlice slice = At(fieldName, element);
            values.Add(new(_source.Slice(slice.Start, slice.Length)));
        }

        return values.DrainToImmutable();
    }

    /// <summary>Positions in a list of at most <paramref name="maxCount"/>.</summary>
    public ImmutableArray<int> Indices(string fieldName, int maxCount)
    {
        ImmutableArray<int>.Builder indices = ImmutableArray.CreateBuilder<int>();
        foreach (RawJson value in Values(fieldName, maxCount))
        {
            if (value.Kind == RawJsonKind.Number && JsonNumber.TryInteger(value.Utf8.Span, 0, maxCount - 1, out long index))
                indices.Add((int)index);
            else
                Refuse(RejectReason.BadNumber, $"{fieldName} must contain only integers from 0 to {maxCount - 1}");
        }

        return indices.DrainToImmutable();
    }

    public ImmutableArray<KnownMember> KnownMembers(string fieldName)
    {
        ImmutableArray<KnownMember>.Builder known = ImmutableArray.CreateBuilder<KnownMember>();
        foreach (string text in Texts(fieldName, KnownMember.MaxCount, KnownMember.MaxTextLength))
        {
            if (KnownMember.TryParse(text, out KnownMember one))
                known.Add(one);
            else
                Refuse(RejectReason.BadValue, $"{fieldName} must contain only ID.INCARNATION.SEQUENCE");
        }

        return known.DrainToImmutable();
    }

    public ImmutableArray<HandedAnnouncement> HandedAnnouncements(string fieldName)
    {
        ImmutableArray<HandedAnnouncement>.Builder all = ImmutableArray.CreateBuilder<HandedAnnouncement>();
        JsonScanner scanner = Elements(fieldName);
        while (scanner.TryNextElement(out JsonSlice element) && IsBelowLimit(fieldName, all.Count, HandedAnnouncement.MaxCount))
        {
            JsonSlice at = At(fieldName, element);
            if (HandedAnnouncement.TryRead(new(_source.Slice(at.Start, at.Length)), out HandedAnnouncement handed))
                all.Add(handed);
            else
                Refuse(RejectReason.BadValue, $"{fieldName} must contain only announcements with their remaining lease");
        }

        return all.DrainToImmutable();
    }

    /// <summary>Absolute ws or wss URLs of printable ASCII, without user and fragment.</summary>
    public ImmutableArray<Uri> Urls(string fieldName)
    {
        ImmutableArray<Uri>.Builder urls = ImmutableArray.CreateBuilder<Uri>();
        foreach (string text in Texts(fieldName, ProtocolLimits.MaxUrls, ProtocolLimits.MaxUrlLength))
        {
            if (text.AsSpan().IndexOfAnyExceptInRange('!', '~') < 0 && Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
                && url.Scheme is "ws" or "wss" && url.UserInfo.Length == 0 && url.Fragment.Length == 0)
                urls.Add(url);
            else
                Refuse(RejectReason.BadValue, $"{fieldName} must contain only absolute ws or wss URLs");
        }

        return urls.DrainToImmutable();
    }

    private bool IsBelowLimit(string fieldName, int count, int max)
    {
        if (count < max)
            return _fault.Reason == RejectReason.None;
        Refuse(RejectReason.TooManyMembers, $"{fieldName} has more than {max} entries");
        return false;
    }

    private JsonScanner Elements(string fieldName)
    {
        JsonSlice slice = Slot(fieldName);
        if (slice.Kind is not (RawJsonKind.Absent or RawJsonKind.Null or RawJsonKind.Array))
            Refuse(RejectReason.WrongType, $"{fieldName} is a JSON {slice.Kind}, not an array");
        var scanner = new JsonScanner(slice.Kind == RawJsonKind.Array ? slice.Of(_utf8) : "[]"u8, ProtocolLimits.DeepestNesting);
        scanner.TryOpen((byte)'[');
        return scanner;
    }

    private readonly JsonSlice At(string fieldName, JsonSlice element) => element with { Start = element.Start + Slot(fieldName).Start };
}
