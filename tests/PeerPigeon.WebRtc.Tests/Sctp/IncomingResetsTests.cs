using System.Buffers.Binary;

namespace PeerPigeon.WebRtc.Tests.Sctp;

public sealed class IncomingResetsTests
{
    private const uint FirstTsn = 100;

    private readonly SctpOptions _options = new();
    private readonly SctpEnd _observer;
    private readonly ControlQueue _control;
    private readonly ReceivedTsns _received;
    private readonly IncomingResets _resets;

    public IncomingResetsTests()
    {
        _observer = new(_options, new Random(1).NextBytes);
        _control = new(_options);
        _received = new(_options);
        var life = new AssociationContext(_options, _control, _ => { });
        _resets = new(life, _control, _received, new(_options, life, new(_options), _observer));
        _received.Begin(FirstTsn);
        _resets.Begin(FirstTsn);
    }

    [Fact]
    public void Reset_is_performed_when_all_earlier_data_has_arrived()
    {
        Assert.Equal(ResetResult.InProgress, Request(FirstTsn, lastTsn: FirstTsn, stream: 7));
        _resets.PerformIfDue();
        Assert.Empty(_observer.IncomingResets);

        _received.Advance();
        _resets.PerformIfDue();

        Assert.Equal([7], _observer.IncomingResets);
        Assert.Equal(ResetResult.Performed, Answer());
    }

    [Fact]
    public void Repeated_reset_request_is_answered_and_not_performed_again()
    {
        Assert.Equal(ResetResult.Performed, Request(FirstTsn, lastTsn: FirstTsn - 1, stream: 7));

        Assert.Equal(ResetResult.Performed, Request(FirstTsn, lastTsn: FirstTsn - 1, stream: 7));

        Assert.Single(_observer.IncomingResets);
    }

    [Fact]
    public void Out_of_sequence_request_is_refused() =>
        Assert.Equal(ResetResult.BadSequence, Request(FirstTsn + 1, lastTsn: FirstTsn - 1, stream: 7));

    private uint Request(uint number, uint lastTsn, ushort stream)
    {
        var value = new byte[14];
        BinaryPrimitives.WriteUInt32BigEndian(value, number);
        BinaryPrimitives.WriteUInt32BigEndian(value.AsSpan(8), lastTsn);
        BinaryPrimitives.WriteUInt16BigEndian(value.AsSpan(12), stream);
        _resets.OnRequest(value);
        return Answer();
    }

    /// <summary>The result code of the only queued response.</summary>
    private uint Answer()
    {
        var packet = new byte[_options.MaxPacketBytes];
        var writer = new PacketWriter(packet, tag: 1);
        _control.WriteChunks(ref writer);
        Assert.Equal(PacketWriter.HeaderBytes + 16, writer.Length);
        return BinaryPrimitives.ReadUInt32BigEndian(packet.AsSpan(PacketWriter.HeaderBytes + 12));
    }
}
