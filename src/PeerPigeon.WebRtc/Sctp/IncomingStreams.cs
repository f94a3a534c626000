namespace PeerPigeon.WebRtc;

/// <summary>The inbound SCTP streams. Delivers complete messages in the order of their stream sequence numbers.</summary>
internal sealed class IncomingStreams(SctpOptions options, AssociationContext context, ReceiveWindow window, ISctpObserver observer)
{
    private readonly Dictionary<ushort, InStream> _streams = [];
    private InStream? _lastUsed;

    /// <summary>Takes a whole message, which begins with <paramref name="chunk"/>.</summary>
    public void Take(in ReceivedChunk chunk, byte[] message)
    {
        if (chunk.Unordered)
        {
            Deliver(chunk.Stream, chunk.Ppid, message);
            return;
        }

        if (Find(chunk.Stream) is not { } stream)
            return;
        if (chunk.Ssn != stream.NextSsn)
        {
            KeepEarly(stream, chunk, message);
            return;
        }

        stream.NextSsn++;
        Deliver(chunk.Stream, chunk.Ppid, message);
        DeliverEarly(chunk.Stream, stream);
    }

    /// <summary>Skips the messages up to <paramref name="ssn"/> that the peer has abandoned, delivering those that did arrive.</summary>
    public void SkipTo(ushort id, ushort ssn)
    {
        if (Find(id) is not { } stream || (short)(ssn - stream.NextSsn) < 0)
            return;
        ushort begin = stream.NextSsn;
        stream.NextSsn = (ushort)(ssn + 1);
        if (stream.Early is { Count: > 0 } early)
        {
            ushort[] passed = [.. early.Keys.Where(key => (ushort)(key - begin) <= (ushort)(ssn - begin)).OrderBy(key => (ushort)(key - begin))];
            foreach (ushort key in passed)
            {
                if (context.IsOver || !early.Remove(key, out (uint Ppid, byte[] Message) next))
                    return;
                window.FreeEarly(next.Message.Length);
                Deliver(id, next.Ppid, next.Message);
            }
        }

        DeliverEarly(id, stream);
    }

    /// <summary>Resets these streams, or all of them if the list is empty.</summary>
    public void Reset(ushort[] ids)
    {
        _lastUsed = null;
        foreach (ushort id in ids.Length > 0 ? ids : [.. _streams.Keys.Order()])
        {
            if (_streams.Remove(id, out InStream? stream) && stream.Early is { } early)
            {
                foreach ((_, byte[] message) in early.Values)
                    window.FreeEarly(message.Length);
            }

            if (!context.IsOver)
                observer.OnIncomingReset(id);
        }
    }

    public void Clear()
    {
        _streams.Clear();
        _lastUsed = null;
    }

    private InStream? Find(ushort id)
    {
        if (_lastUsed?.Id == id)
            return _lastUsed;
        if (!_streams.TryGetValue(id, out InStream? stream))
        {
            if (_streams.Count >= options.StreamStates)
            {
                context.AbortForViolation($"more than {options.StreamStates} streams in use");
                return null;
            }

            _streams.Add(id, stream = new(id));
        }

        return _lastUsed = stream;
    }

    private void KeepEarly(InStream stream, in ReceivedChunk chunk, byte[] message)
    {
        if ((short)(chunk.Ssn - stream.NextSsn) < 0 || !(stream.Early ??= []).TryAdd(chunk.Ssn, (chunk.Ppid, message)))
            return;

        window.HoldEarly(message.Length);
    }

    private void DeliverEarly(ushort id, InStream stream)
    {
        while (!context.IsOver && stream.Early is { Count: > 0 } early && early.Remove(stream.NextSsn, out (uint Ppid, byte[] Message) next))
        {
            window.FreeEarly(next.Message.Length);
            stream.NextSsn++;
            Deliver(id, next.Ppid, next.Message);
        }
    }

    private void Deliver(ushort id, uint ppid, byte[] message)
    {
        if (context.IsOver)
            return;
        window.Deliver(message.Length);
        observer.OnMessage(id, ppid, message);
    }
}
