using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Handles the peer's stream reset requests (RFC 6525). A request names the last TSN before the reset. It is performed once all TSNs up to that one
/// have arrived, and answered with "in progress" until then.
/// </summary>
internal sealed class IncomingResets(AssociationContext context, ControlQueue control, ReceivedTsns received, IncomingStreams streams)
{
    private uint _result = ResetResult.NothingToDo;
    private uint _lastTsn;
    private ushort[]? _pending;

    /// <summary>Number of the latest request; those of the other side count up from its first TSN.</summary>
    public uint LastRequest { get; private set; }

    private bool IsDue => (int)(_lastTsn - received.Cumulative) <= 0;

    public void Begin(uint initialTsn) => LastRequest = initialTsn - 1;

    /// <summary>Handles an Outgoing SSN Reset Request: <code>request 4 | response 4 | last TSN 4 | stream 2 …</code></summary>
    public void OnRequest(ReadOnlySpan<byte> value)
    {
        uint request = BinaryPrimitives.ReadUInt32BigEndian(value);
        if (!IsNext(request))
        {
            Repeat(request);
            return;
        }

        LastRequest = request;
        _lastTsn = BinaryPrimitives.ReadUInt32BigEndian(value[8..]);
        value = value[12..];
        var ids = new ushort[value.Length / 2];
        for (int i = 0; i < ids.Length; i++)
            ids[i] = BinaryPrimitives.ReadUInt16BigEndian(value[(2 * i)..]);
        _pending = ids;
        _result = ResetResult.InProgress;
        if (IsDue)
            PerformIfDue();
        else
            Respond(request, _result);
    }

    /// <summary>Denies an unsupported request.</summary>
    public void Deny(uint request)
    {
        if (IsNext(request))
        {
            LastRequest = request;
            _result = ResetResult.Denied;
        }

        Repeat(request);
    }

    /// <summary>Restarts the streams of the pending request, if everything before it has come.</summary>
    public void PerformIfDue()
    {
        if (_pending is not { } ids || !IsDue || context.IsOver)
            return;
        _pending = null;
        _result = ResetResult.Performed;
        Respond(LastRequest, _result);
        streams.Reset(ids);
    }

    private bool IsNext(uint request) => request == LastRequest + 1 && _pending is null;

    private void Repeat(uint request) => Respond(request, request == LastRequest ? _result : ResetResult.BadSequence);

    private void Respond(uint request, uint result)
    {
        Span<byte> body = stackalloc byte[12];
        BinaryPrimitives.WriteUInt16BigEndian(body, ParameterType.ResetResponse);
        BinaryPrimitives.WriteUInt16BigEndian(body[2..], 12);
        BinaryPrimitives.WriteUInt32BigEndian(body[4..], request);
        BinaryPrimitives.WriteUInt32BigEndian(body[8..], result);
        control.AddChunk(ChunkType.ReConfig, body);
    }
}
