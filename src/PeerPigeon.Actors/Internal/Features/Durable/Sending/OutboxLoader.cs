using PeerPigeon.Actors.Compatibility.V040;
using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Fills the outbox with the rows of earlier runs.</summary>
internal sealed class OutboxLoader(QueueContext context, DurableOutbox outbox)
{
    // No sender is switched off for so long, whereas a dead clock usually starts at an earlier date.
    private const long MaxDowntime = 5 * 365 * TimeSpan.MillisecondsPerDay;

    private readonly List<OutgoingMessage> _messages = [];
    private readonly Dictionary<long, FanOut> _fanOuts = [];
    private readonly HashSet<UInt128> _keptKeys = [];
    private int _waiting;
    private long _lastSequence;

    /// <summary>Loads a row. That of a fan-out must come before those of its parts.</summary>
    public bool Load(RowKind kind, long row, ref BinaryFieldReader fields)
    {
        if (kind == RowKind.FanOut)
            return FanOut.Read(row, ref fields) is { } fanOut && _fanOuts.TryAdd(row, fanOut);
        (long parentRow, DurableId? after) = kind == RowKind.FanOutPart ? OutgoingMessage.ReadPart(ref fields) : default;
        if (OutgoingMessage.Read(row, ref fields, outbox.Window.Intern) is not { } message)
            return false;

        // A part whose fan-out is lost becomes a message with a damaged body.
        (message.Parent, message.After) = (_fanOuts.GetValueOrDefault(parentRow), after);
        if (TryExtend(message) || (kind == RowKind.FanOutPart && message.Parent is null))
            context.Journal.Save(message);
        if (kind == RowKind.FanOutPart || !TrySpill(message))
            _messages.Add(message);
        context.Confirmed.Observe(message.FinishedAt);
        if (kind == RowKind.Kept && message.KeyHash != 0)
            _keptKeys.Add(message.KeyHash);
        _lastSequence = message.From == context.Self ? Math.Max(_lastSequence, message.MessageId.Sequence) : _lastSequence;
        return true;
    }

    public void Start()
    {
        V040Downgrade.Reconcile(_messages, context.Journal);

        // The messages of a former key cannot be sent. They are kept, in case that key returns.
        foreach (OutgoingMessage foreign in _messages.Where(message => message.From != context.Self))
        {
            if (foreign.HasBody)
                context.Warn(foreign.MessageId, $"it was enqueued by peer {foreign.From}; start with the key of that peer to send it");
            else if (foreign.Parent is null)
                context.Deadlines.Add(foreign.FinishedAt + DurableId.Retention, () => context.Journal.Delete(foreign.Row, hasBody: false));
        }

        foreach (OutgoingMessage message in _messages.Where(message => message.From == context.Self)
            .OrderBy(message => message.FinishedAt).ThenBy(message => message, OutgoingMessage.InOrder))
        {
            outbox.Ids.Observe(message.Id);
            outbox.Table.Add(message);
            if (message.State == QueueState.Waiting)
                outbox.Window.Send(message, isOld: true);
        }

        foreach (FanOut fanOut in _fanOuts.Values.Where(fanOut => fanOut.From == context.Self))
            outbox.Table.Add(fanOut);
        outbox.Window.Start();
        _keptKeys.Clear();
        _fanOuts.Clear();
        _messages.Clear();
        _messages.TrimExcess();
    }

    // The age of a message that was enqueued with a dead clock is unknown, so its lifetime starts again, once. Sequence numbers never decrease,
    // so one that is far ahead of the time of enqueueing shows that the clock had been reset.
    private bool TryExtend(OutgoingMessage message)
    {
        long age = context.Now - message.EnqueuedAt;
        bool hadDeadClock = age > MaxDowntime || (age > DurableId.MaxRetention && message.Id.Sequence - message.EnqueuedAt > DurableId.MaxRetention);
        if (!hadDeadClock || message is not { State: QueueState.Waiting, Extension: 0 } || message.Expires == DurableId.Never)
            return false;
        message.Extension = age;
        return true;
    }

    // Some messages stay in memory until all rows have been read: retried and adopted ones, whose order differs from that of their rows, and
    // those that reuse the deduplication key of a kept message after a downgrade.
    private bool TrySpill(OutgoingMessage message)
    {
        if (message.State != QueueState.Waiting || message.From != context.Self || message.Id != message.MessageId
            || message.Id.Sequence <= _lastSequence || _keptKeys.Contains(message.KeyHash) || ++_waiting <= context.Settings.QueueWindow)
            return false;
        outbox.Ids.Observe(message.Id);
        outbox.Window.Load(message);
        return true;
    }
}
