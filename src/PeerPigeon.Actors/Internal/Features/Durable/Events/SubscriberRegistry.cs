using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>This peer's copy of the network's durable subscribers, in rows of the journal.</summary>
/// <remarks>
/// A registration that arrives while events are open is <i>late</i>. New events do not select it until those have been given their parts, because
/// they would overtake them.
/// </remarks>
internal sealed class SubscriberRegistry(QueueContext context, OutgoingTable table)
{
    private const int MaxCachedTopics = 4096;

    private readonly Dictionary<SubscriberTopic, EntryRow> _rows = [];
    private readonly HashSet<EntryRow> _late = [];
    private readonly Dictionary<(string Topic, bool IncludesLate), ImmutableArray<string>> _matches = [];

    /// <summary>Raised when <see cref="Stored"/> has changed.</summary>
    public event Action? Committed;

    /// <summary>Raised for a deletion of a topic that was registered here.</summary>
    public event Action<Registration>? Deleted;

    public RegistrationSet Current { get; private set; } = RegistrationSet.Empty;

    /// <summary>The entries that are on the disk. Other members see only these.</summary>
    public RegistrationSet Stored { get; private set; } = RegistrationSet.Empty;

    public bool HasLate => _late.Count > 0;

    public bool Load(long number, ref BinaryFieldReader fields)
    {
        if (Registration.Read(ref fields) is not { } entry)
            return false;
        EntryRow row = new(number) { Entry = entry, IsLate = fields.ReadFlag() };
        _rows[entry.Topic] = row;
        if (row.IsLate)
            _late.Add(row);
        Current = Current.With(entry);
        Stored = Current;
        return !fields.HasFailed;
    }

    /// <summary>The names of the subscribers of a topic.</summary>
    public ImmutableArray<string> Match(string topic, bool includesLate)
    {
        if (_matches.TryGetValue((topic, includesLate), out ImmutableArray<string> known))
            return known;
        if (_matches.Count >= MaxCachedTopics)
            _matches.Clear();

        IEnumerable<SubscriberTopic> topics = Current.Registered.Select(entry => entry.Topic).Where(one => includesLate || !_rows[one].IsLate);
        ImmutableArray<string> found = [.. topics.Where(one => Topics.Matches(one.Pattern, topic)).Select(one => one.Subscriber).Distinct()];
        _matches[(topic, includesLate)] = found;
        return found;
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
        if (!entry.IsDeleted && !wasRegistered && table.OpenEvents > 0)
        {
            row.IsLate = true;
            _late.Add(row);
        }

        context.Journal.Save(row);
        Publish(Current.With(entry));
        if (entry.IsDeleted && wasRegistered)
            Deleted?.Invoke(entry);
        return true;
    }

    /// <summary>Call it when no event is open.</summary>
    public void SettleLate()
    {
        foreach (EntryRow row in _late)
        {
            row.IsLate = false;
            context.Journal.Save(row);
        }

        _late.Clear();
        _matches.Clear();
    }

    // A forgotten deletion can only bring a subscriber back, which is then reported as abandoned.
    private bool TryMakeRoom(Registration entry)
    {
        if (Current.Entries.Count < RegistrationSet.MaxEntries)
            return true;
        if (entry.IsDeleted || _rows.Values.Where(row => row.Entry.IsDeleted).MinBy(row => row.Row) is not { } oldest)
            return false;

        _rows.Remove(oldest.Entry.Topic);
        _late.Remove(oldest);
        context.Journal.Delete(oldest.Row, hasBody: false);
        Publish(Current.Without(oldest.Entry));
        return true;
    }

    private void Publish(RegistrationSet changed)
    {
        Current = changed;
        _matches.Clear();
        context.Journal.AfterCommit(() =>
        {
            // Each intermediate digest would be announced to all members.
            if (!ReferenceEquals(changed, Current))
                return;
            Stored = changed;
            context.Queue.SetRegistry(changed);
            Committed?.Invoke();
        });
    }

    private sealed class EntryRow(long row) : IJournaled
    {
        public long Row => row;

        public RowKind Kind => RowKind.Registration;

        public required Registration Entry { get; set; }

        public bool IsLate { get; set; }

        public void Write(ArrayBufferWriter<byte> output)
        {
            Entry.Write(output);
            output.WriteFlag(IsLate);
        }
    }
}
