using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

// Methods that write a whole field, or nothing if there is no value. Names must not need escaping.
internal ref partial struct JsonOutput
{
    /// <summary>Writes a field, unless the text is null.</summary>
    public void Text(ReadOnlySpan<byte> name, string? text)
    {
        if (text is null)
            return;
        Name(name);
        Text(text);
    }

    /// <summary>Writes a field, unless the id is null.</summary>
    public void Peer(ReadOnlySpan<byte> name, PeerId? id)
    {
        if (id is not { } value)
            return;
        Name(name);
        Peer(value);
    }

    /// <summary>Writes a field, unless the number is null.</summary>
    public void Integer(ReadOnlySpan<byte> name, long? value)
    {
        if (value is not { } integer)
            return;
        Name(name);
        Integer(integer);
    }

    /// <summary>Writes a field, unless the value is null.</summary>
    public void Boolean(ReadOnlySpan<byte> name, bool? value)
    {
        if (value is not { } truth)
            return;
        Name(name);
        Boolean(truth);
    }

    /// <summary>Writes a field, unless the value is absent.</summary>
    public void Value(ReadOnlySpan<byte> name, RawJson value)
    {
        if (value.IsAbsent)
            return;
        Name(name);
        Raw(value.Utf8.Span);
    }

    /// <summary>Writes a field, unless the list is empty.</summary>
    public void Texts(ReadOnlySpan<byte> name, ImmutableArray<string> texts)
    {
        if (texts.IsDefaultOrEmpty)
            return;
        Name(name);
        Open('[');
        foreach (string text in texts)
        {
            Separate();
            Text(text);
        }

        Close(']');
    }

    /// <summary>Writes a field, unless the list is empty.</summary>
    public void Peers(ReadOnlySpan<byte> name, ImmutableArray<PeerId> peers)
    {
        if (peers.IsDefaultOrEmpty)
            return;
        Name(name);
        Open('[');
        foreach (PeerId peer in peers)
        {
            Separate();
            Peer(peer);
        }

        Close(']');
    }

    /// <summary>Writes a field, unless the list is empty.</summary>
    public void Values(ReadOnlySpan<byte> name, ImmutableArray<RawJson> values)
    {
        if (values.IsDefaultOrEmpty)
            return;
        Name(name);
        Open('[');
        foreach (RawJson value in values)
        {
            Separate();
            Raw(value.Utf8.Span);
        }

        Close(']');
    }

    /// <summary>Writes a field, unless the list is empty.</summary>
    public void FrameIds(ReadOnlySpan<byte> name, ImmutableArray<FrameId> ids)
    {
        if (ids.IsDefaultOrEmpty)
            return;
        Name(name);
        Open('[');
        foreach (FrameId id in ids)
        {
            Separate();
            Text(id.ToString());
        }

        Close(']');
    }

    /// <summary>Writes a field, unless the list is empty.</summary>
    public void Integers(ReadOnlySpan<byte> name, ImmutableArray<int> values)
    {
        if (values.IsDefaultOrEmpty)
            return;
        Name(name);
        Open('[');
        foreach (int value in values)
        {
            Separate();
            Integer(value);
        }

        Close(']');
    }

    /// <summary>Writes a field, unless the list is empty.</summary>
    public void Urls(ReadOnlySpan<byte> name, ImmutableArray<Uri> urls) =>
        Texts(name, urls.IsDefaultOrEmpty ? [] : [.. urls.Select(url => url.AbsoluteUri)]);
}
