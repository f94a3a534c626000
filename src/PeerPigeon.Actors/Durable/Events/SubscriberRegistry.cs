using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>This peer's copy of the network's durable subscribers, in rows of the journal.</summary>
internal sealed class SubscriberRegistry(QueueContext context)
{
    private readonly Dictionary<SubscriberTopic, EntryRow> _rows = [];

    /// <summary>Raised when <see cref="Stored"/> has changed.</summary>
    public event Action? Committed;

    /// <summary>Raised when a topic has changed, with whether it was not registered before and is now.</summary>
    public event Action<SubscriberTopic, bool>? Changed;

    /// <summary>Raised for a deletion of a topic that was registered here.</summary>
    public event Action<Registration>? Deleted;

    public RegistrationSet Current { get; private set; } = RegistrationSet.Empty;

    /// <summary>The entries that are on the disk. Other members see only these.</summary>
    public RegistrationSet Stored { get; private set; } = RegistrationSet.Empty;

    public bool Load(long number, ref BinaryFieldReader fields)
    {
        if (Registration.Read(ref fields) is not { } entry)
            return false;
        EntryRow row = new(number) { Entry = entry };
        _rows[entry.Topic] = row;
        Current = Current.With(entry);
        Stored = Current;
        return !fields.HasFailed;
    }

    /// <summary>Makes and signs the next version of a topic that has this state.</summary>
    /// <returns>False if the registry is full.</returns>
    public bool TryChange(SubscriberTopic topic, bool isDeleted)
    {
        Registration? last = Current.Find(topic);
        long step = (last?.IsDeleted ?? true) == isDeleted ? 2 : 1;
        long next = (last?.Version ?? 0) + step;

        // A replica that is alone does not know of earlier deletions. The time lets its registration win over them.
        long now = (2 * (context.Now / 1000)) + 1;
        return TryWrite(topic, isDeleted ? next : Math.Max(next, now));
    }

    /// <summary>Signs and stores a version of a topic, unless a later one is known.</summary>
    /// <returns>False if the registry is full.</returns>
    public bool TryWrite(SubscriberTopic topic, long version)
    {
        Registration entry = new(topic, version, context.Self, Signature: default);
        if (Current.Includes(entry))
            return true;
        return version <= Registration.MaxVersion
            && TryMerge(entry with { Signature = context.Mesh.Ports.Key!.Sign(entry.SignedBytes(context.Network)) });
    }

    /// <summary>Stores an entry that this registry does not include.</summary>
    /// <returns>False if the registry is full.</returns>
    public bool TryMerge(Registration entry)
    {
        Registration? before = Current.Find(entry.Topic);
        if (before is null && !TryMakeRoom(entry))
            return false;

        EntryRow row = _rows.GetValueOrDefault(entry.Topic) ?? new EntryRow(context.Journal.NewRow()) { Entry = entry };
        bool wasRegistered = before is { IsDeleted: false };
        row.Entry = entry;
        _rows[entry.Topic] = row;
        context.Journal.Save(row);
        Publish(Current.With(entry));
        Changed?.Invoke(entry.Topic, !entry.IsDeleted && !wasRegistered);
        if (entry.IsDeleted && wasRegistered)
            Deleted?.Invoke(entry);
        return true;
    }

    // A forgotten deletion can only bring a subscriber back, which is then reported as abandoned.
    private bool TryMakeRoom(Registration entry)
    {
        if (Current.Entries.Count < RegistrationSet.MaxEntries)
            return true;
        if (entry.IsDeleted || _rows.Values.Where(row => row.Entry.IsDeleted).MinBy(row => row.Row) is not { } oldest)
            return false;

        _rows.Remove(oldest.Entry.Topic);
        context.Journal.Delete(oldest.Row, hasBody: false);
        Publish(Current.Without(oldest.Entry));
        return true;
    }

    private void Publish(RegistrationSet changed)
    {
        Current = changed;
        context.Journal.AfterCommit(() =>
        {
            // Each intermediate digest would be announced to all members.
            if (!ReferenceEquals(changed, Current))
                return;
            Stored = changed;
            context.Queue.PublishSubscribers(queues => queues with { Registry = changed });
            Committed?.Invoke();
        });
    }

    private sealed class EntryRow(long row) : IJournaled
    {
        public long Row => row;

        public RowKind Kind => RowKind.Registration;

        public required Registration Entry { get; set; }

        public void Write(ArrayBufferWriter<byte> output) => Entry.Write(output);
    }
}
