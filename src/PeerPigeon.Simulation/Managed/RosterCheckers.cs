using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>Something that a member's application has sent or written.</summary>
/// <param name="Kind">What it is, for reports.</param>
/// <param name="ShopsMaySend">Whether any policy of the scenario lets this sender, unless it is an admin, send it.</param>
/// <param name="ShopsMayReceive">Whether any lets a member that is no admin receive it.</param>
internal sealed record ManagedItem(ManagedMember Sender, string Kind, bool ShopsMaySend, bool ShopsMayReceive)
{
    public bool IsDocument { get; init; }
}

/// <summary>The invariants of a managed network. What the policy allows is stated by the workload, and not taken from the product.</summary>
internal sealed class RosterCheckers(Findings findings) : WorldObserver
{
    public const string RemovedIsCutOff = "RemovedIsCutOff", LaterKeysAreSecret = "LaterKeysAreSecret", PolicyHolds = "PolicyHolds";
    public const string RostersConverge = "RostersConverge", MembersWork = "MembersWork";
    public const string StoredMessagesArrive = "StoredMessagesArrive", VoidIsReported = "VoidIsReported";

    private readonly List<(ManagedItem Item, (ManagedMember Informed, ManagedMember Removed)[] Knowledge)> _items = [];

    public List<ManagedMember> Members { get; } = [];

    public int Deliveries { get; private set; }

    /// <summary>The size of all roster messages on links.</summary>
    public long RosterBytes { get; private set; }

    /// <summary>How often a key was tested against a removed member's keys.</summary>
    public int KeyTests { get; private set; }

    private IEnumerable<(ManagedMember Informed, ManagedMember Removed)> Knowledge =>
        from rogue in Members
        where rogue.IsRogue
        from member in Members
        where !member.IsRogue && member.KnowsRemovalOf(rogue)
        select (member, rogue);

    public void Expect(string checker, bool holds, string detail)
    {
        if (!holds)
            findings.Add(checker, detail, detail);
    }

    /// <returns>The item's number, which is its content.</returns>
    public int Add(ManagedItem item)
    {
        _items.Add((item, [.. Knowledge]));
        return _items.Count - 1;
    }

    public void OnReceived(ManagedMember receiver, int number, PeerId? from)
    {
        (ManagedItem item, (ManagedMember, ManagedMember)[] knowledge) = _items[number];
        ManagedMember sender = item.Sender;
        string what = $"{receiver} has received the {item.Kind} #{number} of {item.Sender}";
        if (sender == receiver)
            return;
        Deliveries++;
        Expect(PolicyHolds, from is null || from == sender.Peer.Id, $"{what} under another id");
        Expect(RemovedIsCutOff, !knowledge.Contains((sender, receiver)), $"{what}, which knew of its removal");

        // What an uninformed member has accepted replicates, so that the replicas converge. A restored member may have forgotten the removal.
        bool wasInformed = knowledge.Contains((receiver, sender)) && receiver.KnowsRemovalOf(sender);
        Expect(RemovedIsCutOff, item.IsDocument || !wasInformed, $"{what}, although it knew of that one's removal");

        // Two rogue members can exchange anything, and a rogue admin can pass on documents in both directions.
        if (item.IsDocument && (sender.IsRogue || receiver.IsRogue) && Members.Exists(member => member is { IsRogue: true, IsAdmin: true }))
            return;
        Expect(PolicyHolds, receiver.IsRogue || sender.IsAdmin || item.ShopsMaySend, $"{what}, which may not send it");
        Expect(PolicyHolds, sender.IsRogue || receiver.IsAdmin || item.ShopsMayReceive, $"{what}, which it may not read");
    }

    public override void LinkSent(in ObservedFrame observed)
    {
        RosterBytes += observed.Payload.Span.StartsWith("{\"type\":\"pigeon\",\"kind\":\"roster\""u8) ? observed.Payload.Length : 0;
        Participant from = observed.Sender;
        Participant to = observed.Receiver;
        if (to is not SimulatedPeer { IgnoresRules: true } || from is not SimulatedPeer { IgnoresRules: false, IsRunning: true } sender
            || sender.Mesh.View.Managed!.Roster.RemovalOf(to.Id) is null)
            return;
        _ = DataFrameCodec.TryDecode(observed.Payload, ProtocolLimits.Default, out DataFrame? frame, out _);
        bool isRefusal = frame?.Control is LinkControl.Goodbye
            || (frame?.Control is LinkControl.Roster roster && RosterMessage.Read(roster.Content) is RosterMessage.Removed or RosterMessage.Summary);
        string beginning = Encoding.UTF8.GetString(observed.Payload.Span[..Math.Min(48, observed.Payload.Length)]);
        Expect(RemovedIsCutOff, isRefusal, $"{from.IdText} knows that {to.IdText} is removed, and sends it {beginning}");
    }

    /// <summary>Lets each removed member try its keys on what each informed member would send now.</summary>
    public void TestKeys()
    {
        foreach ((ManagedMember informed, ManagedMember removed) in Knowledge)
        {
            // A stolen admin that is still in office can void the removal, and so pass on the key.
            if (Members.Exists(thief => thief is { IsRogue: true, IsAdmin: true } && !informed.KnowsRemovalOf(thief)))
                continue;
            KeyTests++;
            bool isReadable = CipherOf(removed).TryOpen(CipherOf(informed).Seal("probe"u8, bound: ""), bound: "", out _);
            Expect(LaterKeysAreSecret, !isReadable, $"{informed} knows that {removed} is removed, and encrypts with a key that it has");
        }
    }

    /// <summary>The first difference between the rosters of some members; null if there is none.</summary>
    public static string? FindDifference(IReadOnlyList<ManagedMember> members) => members
        .Where(member => Describe(member.Network) != Describe(members[0].Network))
        .Select(member => $"{members[0]} has {Describe(members[0].Network)}, but {member} has {Describe(member.Network)}").FirstOrDefault();

    private static string Describe(ManagedNetwork network)
    {
        Roster roster = network.Roster;
        IEnumerable<string> members = roster.Members.Select(member => $"{member.Name}:{string.Join('+', member.Roles)}").Order(StringComparer.Ordinal);
        return $"{roster.Revision} statements, a policy of {roster.Policy?.Text.Length} characters, and {string.Join(' ', members)}";
    }

    private static NetworkCipher CipherOf(ManagedMember member) => member.Peer.Mesh.View.Networks!.Find(member.Peer.Home)!;
}
