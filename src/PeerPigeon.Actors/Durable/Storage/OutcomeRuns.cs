using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The states of consecutive messages, run-length encoded. All begin as <see cref="QueueState.Waiting"/>.</summary>
internal sealed class OutcomeRuns
{
    public const int Length = 4096;

    private const int StateBits = 3, StateMask = (1 << StateBits) - 1;

    private readonly List<Run> _runs = [new Run(Length, QueueState.Waiting)];

    public QueueState this[int index]
    {
        get => _runs[IndexOfRun(index)].State;
        set => Fill(index, index + 1, value);
    }

    public static OutcomeRuns Read(ReadOnlyMemory<byte> bytes)
    {
        OutcomeRuns runs = new();
        var start = 0;
        for (var fields = new BinaryFieldReader(bytes); !fields.Remaining.IsEmpty && !fields.HasFailed;)
        {
            int run = fields.ReadCount();
            int end = Math.Min(start + (run >> StateBits), Length);
            if (end > start)
                runs.Fill(start, end, (QueueState)(run & StateMask));
            start = end;
        }

        return runs;
    }

    /// <summary>One number for each run: its length times 8, plus the state.</summary>
    public ReadOnlySpan<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>(_runs.Count + (2 * BinaryFieldReader.MaxNumberBytes));
        var start = 0;
        foreach (Run run in _runs)
        {
            output.WriteNumber(((run.End - start) << StateBits) | (int)run.State);
            start = run.End;
        }

        return output.WrittenSpan;
    }

    // Most calls concern the latest messages.
    private int IndexOfRun(int index)
    {
        int found = _runs.Count - 1;
        while (found > 0 && _runs[found - 1].End > index)
            found--;
        return found;
    }

    // The range lies within one run.
    private void Fill(int start, int end, QueueState state)
    {
        int at = IndexOfRun(start);
        Run former = _runs[at];
        if (start > (at == 0 ? 0 : _runs[at - 1].End))
        {
            _runs.Insert(at, new Run(start, former.State));
            at++;
        }

        _runs[at] = new Run(end, state);
        if (end < former.End)
            _runs.Insert(at + 1, former);

        if (at + 1 < _runs.Count && _runs[at + 1].State == state)
            _runs.RemoveAt(at);
        if (at > 0 && _runs[at - 1].State == state)
            _runs.RemoveAt(at - 1);
    }

    // Two bytes, because alternating outcomes need a run for each message.
    private readonly struct Run(int end, QueueState state)
    {
        private readonly ushort _bits = (ushort)((end << StateBits) | (int)state);

        public int End => _bits >> StateBits;

        public QueueState State => (QueueState)(_bits & StateMask);
    }
}
