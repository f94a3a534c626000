using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

[Trait("Tier", "Commit")]
public sealed class DocumentCheckerTests : CheckerBench
{
    private static readonly TimeSpan Answer = TimeSpan.FromSeconds(10);

    private readonly DocumentChecks _checks;
    private readonly SimulatedPeer _one, _two;

    public DocumentCheckerTests()
    {
        _checks = new(Context);
        _one = Peer("gaming");
        _two = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void Normal_writes_updates_and_deletions_cause_no_violation()
    {
        Store(_one, "list", DocumentSpace.Shared);
        Store(_two, "list", DocumentSpace.Shared);
        Store(_one, "plan", DocumentSpace.Frozen);
        Store(_one, "notes", DocumentSpace.Private);
        Delete(_two, "list");
        Context.Advance(TimeSpan.FromSeconds(5));
        Store(_one, "list", DocumentSpace.Shared);

        CheckAll();

        Assert.Equal((5, 1), (_checks.Ledger.Written.Count, _checks.Ledger.Deleted.Count));
        AssertClean();
    }

    [Fact]
    public void A_document_that_a_member_lost_is_detected()
    {
        Document document = Store(_one, "list", DocumentSpace.Shared);
        Context.Advance(TimeSpan.FromSeconds(5));

        _two.Disk.Plant(KeyOf(document).Stored, entry: null);
        _checks.Writes.Check([_one, _two]);

        AssertFound(nameof(WritesSurvive), $"{_two.Id} lacks the version of 'sim.gaming:list'");
    }

    [Fact]
    public void A_member_that_has_an_older_version_is_detected()
    {
        Document document = Store(_one, "list", DocumentSpace.Shared);
        DocumentEntry old = _one.Disk.VersionsOf(KeyOf(document).Stored)[0];
        Store(_one, "list", DocumentSpace.Shared);
        Context.Advance(TimeSpan.FromSeconds(5));

        Plant(_two, old);
        _checks.Writes.Check([_one, _two]);

        AssertFound(nameof(WritesSurvive), $"{_two.Id} lacks the version of 'sim.gaming:list' that {_one.Id} wrote");
    }

    [Fact]
    public void Changed_frozen_document_is_detected()
    {
        DhtKey key = KeyOf(Store(_one, "plan", DocumentSpace.Frozen));

        Plant(_two, DocumentEntry.Create(key, RawJson.FromString("earlier"), _one.Id, time: 1));
        _checks.Writes.Check([_one, _two]);

        AssertFound(nameof(WritesSurvive), "a version of the frozen document");
    }

    [Fact]
    public void A_write_that_is_acknowledged_before_it_is_on_the_disk_is_detected()
    {
        Document first = Store(_one, "list", DocumentSpace.Shared);
        DocumentEntry old = _one.Disk.VersionsOf(KeyOf(first).Stored)[0];
        Document second = Store(_one, "list", DocumentSpace.Shared);
        _checks.Writes.Acknowledge(_one, KeyOf(first), first.Version);
        AssertClean();

        Plant(_one, old);
        _checks.Writes.Acknowledge(_one, KeyOf(second), second.Version);

        AssertFound(nameof(WritesSurvive), "that is not on its disk");
    }

    [Fact]
    public void A_deletion_that_is_acknowledged_before_it_is_on_the_disk_is_detected()
    {
        Document document = Store(_one, "list", DocumentSpace.Shared);

        _checks.Writes.AcknowledgeDeletion(_one, KeyOf(document), document.Version);

        AssertFound(nameof(WritesSurvive), "that is not on its disk");
    }

    [Fact]
    public void Resurrected_document_is_detected()
    {
        Document document = Store(_one, "list", DocumentSpace.Shared);
        Context.Advance(TimeSpan.FromSeconds(5));
        DocumentEntry old = _one.Disk.VersionsOf(KeyOf(document).Stored)[0];
        Delete(_two, "list");

        // A later edit by a member that had not seen the deletion.
        Plant(_one, DocumentEntry.Create(old.Key, RawJson.FromString("late"), _one.Id, old.Time + 60_000).With(signature: null, old.Causality));
        _checks.Deletions.Check([_one, _two]);

        AssertFound(nameof(DeletionsHold), "still has the deleted document");
    }

    [Fact]
    public void Removal_that_no_application_requested_is_detected()
    {
        Store(_one, "list", DocumentSpace.Shared);

        World.Runtime.Run(() => _one.Mesh.Storage.DeleteAsync("list"), Answer);      // not reported to the checkers
        _checks.Writes.Check([_one]);

        AssertFound(nameof(WritesSurvive), "no write or deletion replaced it");
    }

    [Fact]
    public void Diverged_replicas_are_detected()
    {
        _one.AllowFallback(false);
        _two.AllowFallback(false);
        using (World.Partition([_one]))
        {
            Context.Advance(TimeSpan.FromSeconds(30));
            Store(_one, "list", DocumentSpace.Shared);
            _checks.Replicas.Expect(Context, [_two, _one], TimeSpan.FromMinutes(1));
        }

        AssertFound(nameof(ReplicasAgree), $"{_one.Id} has 1 pending changes");
    }

    [Fact]
    public void Listing_that_differs_from_the_disk_is_detected()
    {
        Document document = Store(_one, "list", DocumentSpace.Shared);
        Context.Advance(TimeSpan.FromMinutes(2));

        _two.Disk.Plant(KeyOf(document).Stored, entry: null);
        _checks.Replicas.Expect(Context, [_one, _two], TimeSpan.Zero);

        AssertFound(nameof(ReplicasAgree), $"{_two.Id} has different versions of 'list' in its listing and on its disk");
    }

    [Fact]
    public void Member_that_stores_a_forbidden_entry_is_detected()
    {
        DocumentEntry stolen = DocumentEntry.Create(DhtKey.Owned(_one.Home, _one.Id, "list"), RawJson.FromString("planted"), _one.Id, time: 1);
        _checks.Owners.Forbid(stolen, "the owner is another");

        Keep(_two, stolen);

        AssertFound(nameof(OnlyOwnersWrite), $"{_two.Id} stored a forged entry for 'sim.gaming:@{_one.Id}/list': the owner is another");
    }

    [Fact]
    public void Forged_document_marked_as_verified_is_detected()
    {
        Document lie = new("list", "planted 1", DocumentSpace.Shared, _one.Id, 0, "1", _one.Home, Verified: false);
        _checks.Owners.Read(_two, lie);
        AssertClean();

        _checks.Owners.Read(_two, lie with { Verified = true });

        AssertFound(nameof(OnlyOwnersWrite), $"{_two.Id} read the forged document 'list' as a verified write of {_one.Id}");
    }

    [Fact]
    public void Unauthorized_read_of_a_private_document_is_detected()
    {
        Document document = Store(_one, "notes", DocumentSpace.Private);
        _checks.Readers.Read(_one, document);
        AssertClean();

        _checks.Readers.Read(_two, document);

        AssertFound(nameof(OnlyReadersRead), $"{_two.Id} can read version {document.Version} of '{document.Name}'");
    }

    [Fact]
    public void Read_after_revocation_is_detected()
    {
        Document document = Store(_one, "notes", DocumentSpace.Private);
        _checks.Readers.Grant(document.Name, _two.Id);
        _checks.Readers.Written(document);
        _checks.Readers.Read(_two, document);
        AssertClean();

        _checks.Readers.Revoke(document.Name, _two.Id);
        _checks.Readers.Written(document);
        _checks.Readers.Read(_two, document);

        AssertFound(nameof(OnlyReadersRead), $"{_two.Id} can read version {document.Version}");
    }

    [Fact]
    public void Change_that_is_no_longer_pending_but_not_replicated_is_detected()
    {
        _one.AllowFallback(false);
        _two.AllowFallback(false);
        using (World.Partition([_one]))
        {
            Document document = Store(_one, "list", DocumentSpace.Shared);
            Context.Advance(TimeSpan.FromSeconds(10));
            AssertClean();
            Keep(_one, _one.Disk.VersionsOf(KeyOf(document).Stored)[0]);
            Context.Advance(TimeSpan.FromSeconds(10));
        }

        AssertFound(nameof(PendingTruthful), $"{_one.Id} no longer counts 'sim.gaming:list' as pending");
    }

    [Fact]
    public void A_counter_that_lost_or_doubled_something_is_detected()
    {
        _checks.Counts.Begin(_one.Home, 3);
        _checks.Counts.End(_one.Home, 3, isAdded: true);
        _checks.Counts.Begin(_one.Home, 4);      // and then its process crashed
        foreach (long possible in (long[])[3, 7])
            _checks.Counts.Check(_one.Home, possible);
        AssertClean();

        _checks.Counts.Check(_one.Home, 2);

        AssertFound(nameof(CountsAddUp), "is 2, but must be between 3 and 7");
    }

    [Fact]
    public void A_document_of_another_network_is_detected()
    {
        Keep(_one, DocumentEntry.Create(DhtKey.Plain(Network("work"), "list"), RawJson.FromString("x"), _two.Id, time: 1));

        AssertFound(nameof(NoCrossNetworkLeak), $"{_one.Id} of 'sim.gaming' keeps 'sim.work:list'");
    }

    private void CheckAll()
    {
        _checks.Replicas.Expect(Context, [_one, _two], TimeSpan.FromMinutes(3));
        _checks.Writes.Check([_one, _two]);
        _checks.Deletions.Check([_one, _two]);
    }

    private Document Store(SimulatedPeer peer, string name, DocumentSpace space)
    {
        string value = space == DocumentSpace.Private ? $"{OnlyReadersRead.Private}, {peer.Id}" : $"at {World.Now:O}";
        Document document = World.Runtime.Run(() => peer.Mesh.Storage.StoreAsync(name, new JValue(value), new() { Space = space }), Answer);
        _checks.Readers.Written(document);
        _checks.Writes.Acknowledge(peer, KeyOf(document), document.Version);
        return document;
    }

    private void Delete(SimulatedPeer peer, string name)
    {
        Document before = World.Runtime.Run(() => peer.Mesh.Storage.GetAsync(name), Answer)!;
        _checks.Ledger.BeginDeletion(KeyOf(before));
        Assert.True(World.Runtime.Run(() => peer.Mesh.Storage.DeleteAsync(name), Answer));
        _checks.Writes.AcknowledgeDeletion(peer, KeyOf(before), before.Version);
    }

    private static DhtKey KeyOf(Document document)
    {
        Assert.True(DhtKey.TryName(document.NetworkName, document.Name, out DhtKey? key, out _));
        return key;
    }

    private static void Plant(SimulatedPeer peer, DocumentEntry entry) =>
        peer.Disk.Plant(entry.Key.Stored, new(entry, new(ProofLevel.Verified, entry.Writer)));

    // As if the peer's actors had stored it.
    private void Keep(SimulatedPeer peer, DocumentEntry entry) => World.Observers.DocumentStored(
        peer, peer.Home, new(entry.Slot, new(entry, new(ProofLevel.Verified, entry.Writer)), IsPending: false));
}
