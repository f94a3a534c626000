using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Waits until other members confirm that this peer's writes are on their disks, and answers their confirmation requests.</summary>
/// <remarks>
/// A member is asked for the versions that are in the written places now: a write that has been replaced is safe with its successor.
/// </remarks>
/// <param name="table">The documents.</param>
/// <param name="pending">Knows what was written here.</param>
/// <param name="memory">Knows the members.</param>
/// <param name="isDurable">Whether this peer has a disk.</param>
/// <param name="send">Sends a message to a member.</param>
/// <param name="onLacking">Called for a member that gossip has not delivered the writes to.</param>
/// <param name="clock">The clock.</param>
/// <param name="random">Chooses members.</param>
internal sealed class WriteConfirmations(
    DocumentTable table, PendingEntries pending, StorageMemory memory, bool isDurable, Action<PeerId, DocumentMessage> send, Action<PeerId> onLacking,
    IActorClock clock, Random random)
{
    // Extra members to ask beyond the required number, and rounds to wait for gossip to deliver the writes.
    private const int Spare = 3, RoundsOfGossip = 4;

    // Keeps a request near 6 kB, which a slow line carries before it is repeated.
    private const int PlacesPerRequest = 512;

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(10), MaxDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly Dictionary<int, Wait> _waits = [];
    private readonly Dictionary<int, long> _confirmed = [];      // by number of members: the last write that this many have confirmed
    private int _nextId = random.Next(1 << 20);

    /// <summary>Answers with <see cref="StorageProtocol.Done"/>, or refuses after a time.</summary>
    public void Begin(IActorRef replyTo, int members, TimeSpan within)
    {
        long since = _confirmed.Where(known => known.Key >= members).Select(known => known.Value).DefaultIfEmpty().Max();
        Wait wait = new(_nextId = (_nextId + 1) % (1 << 20), replyTo, members, pending.LastWrite, [.. pending.PlacesSince(since)]);
        if (wait.Places.IsEmpty)
        {
            replyTo.Tell(new StorageProtocol.Done());
            return;
        }

        _waits[wait.Id] = wait;
        clock.Once(replyTo, within, () => End(wait, new MeshProtocol.Refused(
            MeshErrors.NotAcknowledged,
            $"{wait.Copies} of {members} other members confirmed storing the writes on disk within {within.TotalSeconds:0.###} s; only members "
            + "with a state directory and a version after 0.2.0 can confirm. The writes are kept and continue to replicate")));
        AskAll(wait);
    }

    /// <summary>Handles a confirmation request or response from another member.</summary>
    public void On(PeerId from, DocumentMessage message)
    {
        if (message.Step == DocumentStep.Confirm)
            send(from,
                message with { Step = DocumentStep.Confirmed, Numbers = isDurable ? [.. OnDisk(message.Numbers)] : [], IsSettled = isDurable });
        else if (message.Request is { } id && _waits.TryGetValue(id, out Wait? wait)
            && wait.Remaining.TryGetValue(from, out SortedSet<ulong>? places))
            OnConfirmed(wait, from, places, message);
    }

    public void End(MeshProtocol.Refused refused)
    {
        foreach (Wait wait in _waits.Values.ToArray())
            End(wait, refused);
    }

    private IEnumerable<ulong> OnDisk(ImmutableArray<ulong> numbers) => numbers.GroupBy(DocumentStore.LeafOf)
        .SelectMany(leaf => table.Entries.InLeaf(leaf.Key).Where(head => head.IsOnDisk).Select(NumberOf).Intersect(leaf));

    // Unlike the number in a comparison, it tells two versions without causality apart.
    private static ulong NumberOf(EntryHead head) => EntryHead.InLeafOf(head.Place, head.Id);

    private void AskAll(Wait wait)
    {
        // Neighbours come first; later rounds pick among all members.
        IEnumerable<PeerId> members = memory.Holders.Where(member => member.Value && !wait.WithoutDisk.Contains(member.Key))
            .Select(member => member.Key).Where(member => wait.Remaining.GetValueOrDefault(member) is not { Count: 0 })
            .OrderBy(member => wait.Round < RoundsOfGossip && !memory.Links.Contains(member)).ThenBy(_ => random.Next());
        foreach (PeerId member in members.Take(wait.Members - wait.Copies + Spare).ToArray())
            Ask(wait, member);
        clock.Once(wait, TimeSpan.FromTicks(Math.Min(MaxDelay.Ticks, FirstDelay.Ticks << Math.Min(wait.Round++, 10))), () => AskAll(wait));
    }

    private void Ask(Wait wait, PeerId member)
    {
        if (clock.Now < wait.Unanswered.GetValueOrDefault(member))
            return;
        wait.Unanswered[member] = clock.Now + RequestTimeout;
        if (!wait.Remaining.TryGetValue(member, out SortedSet<ulong>? places))
            wait.Remaining[member] = places = [.. wait.Places];
        ImmutableArray<ulong> numbers =
            [.. places.Take(PlacesPerRequest).SelectMany(table.Entries.At).Select(NumberOf).Take(DocumentMessage.MaxNumbers)];
        send(member, new(DocumentStep.Confirm, [], numbers, []) { IsCausal = true, Request = wait.Id });
    }

    private void OnConfirmed(Wait wait, PeerId member, SortedSet<ulong> places, DocumentMessage message)
    {
        wait.Unanswered.Remove(member);
        if (!message.IsSettled)
        {
            wait.WithoutDisk.Add(member);
            return;
        }

        HashSet<ulong> confirmed = [.. message.Numbers];
        ulong[] done =
            [.. places.Take(PlacesPerRequest).Where(place => table.Entries.At(place).All(head => confirmed.Contains(NumberOf(head))))];
        places.ExceptWith(done);
        pending.OnShared(done.SelectMany(table.Entries.At));
        if (wait.Copies >= wait.Members)
        {
            _confirmed[wait.Members] = Math.Max(wait.LastWrite, _confirmed.GetValueOrDefault(wait.Members));
            End(wait, new StorageProtocol.Done());
        }
        else if (places.Count > 0 && done.Length > 0)
            Ask(wait, member);
        else if (places.Count > 0 && wait.Round > RoundsOfGossip)
            onLacking(member);
    }

    private void End(Wait wait, object answer)
    {
        clock.Cancel(wait);
        clock.Cancel(wait.ReplyTo);
        if (_waits.Remove(wait.Id))
            wait.ReplyTo.Tell(answer);
    }

    private sealed class Wait(int id, IActorRef replyTo, int members, long lastWrite, ImmutableArray<ulong> places)
    {
        public int Id => id;

        public IActorRef ReplyTo => replyTo;

        public int Members => members;

        public long LastWrite => lastWrite;

        public ImmutableArray<ulong> Places => places;

        public int Round { get; set; }

        /// <summary>For each member that was asked, the places that it has not confirmed.</summary>
        public Dictionary<PeerIdentity, SortedSet<ulong>> Remaining { get; } = [];

        /// <summary>For each member with an outstanding request, when it may be repeated.</summary>
        public Dictionary<PeerIdentity, DateTimeOffset> Unanswered { get; } = [];

        public HashSet<PeerIdentity> WithoutDisk { get; } = [];

        public int Copies => Remaining.Count(member => member.Value.Count == 0);
    }
}
