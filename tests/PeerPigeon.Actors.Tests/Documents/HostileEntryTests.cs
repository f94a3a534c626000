using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Entries that no honest member writes, and a disk that fails under load.</summary>
[Trait("Tier", "Commit")]
public sealed class HostileEntryTests : DocumentBench
{
    [Fact]
    public void Entry_named_like_a_version_of_another_does_not_overwrite_its_row()
    {
        SimulatedPeer[] peers = Members(2);
        Do(() => peers[0].Mesh.Storage.Map("map").SetAsync("field", "true"));
        DocumentEntry real = Assert.Single(peers[0].Disk.Entries).Entry!.Entry;

        Offer(peers[1], [.. "#\t\n".Select(mark => DocumentEntry.Create(
            real.Key, default, peers[1].Id, real.Time, kind: DocumentKind.Map, item: $"field{mark}{real.Id:x16}"))]);
        RestartOffline(peers[0]);

        Assert.Equal("true", (string?)Run(() => peers[0].Mesh.Storage.Map("map").GetAsync())["field"]);
    }

    [Fact]
    public void Large_document_with_a_malformed_checksum_is_harmless()
    {
        SimulatedPeer[] peers = Members(2);
        (DhtKey key, PeerId liar) = (DhtKey.Plain(peers[0].Home, "large"), peers[1].Id);

        Offer(
            peers[1], DocumentEntry.Create(key, RawJson.From(new JObject { ["sha256"] = new JObject() }), liar, time: 1, parts: 1),
            DocumentEntry.Create(key, RawJson.FromString("MQ"), liar, time: 1, kind: DocumentKind.Part, item: $"1.{liar}.0000"));

        Assert.Empty(World.Faults);
        Assert.Equal(MeshErrors.Busy, Refused(() => Read(peers[0], "large")));
    }

    [Fact]
    public void After_a_disk_failure_the_entries_of_others_are_written_although_own_writes_never_pause()
    {
        SimulatedPeer[] peers = Members(2);
        (peers[0].Disk.IsFull, peers[0].Disk.Latency) = (true, Second / 10);
        Store(peers[1], "theirs", 1);
        World.Advance(5 * Second);
        peers[0].Disk.IsFull = false;

        foreach (int lane in Enumerable.Range(0, 4))
        {
            World.Runtime.Begin(async () =>
            {
                for (var i = 0; i < 500; i++)
                    await peers[0].Mesh.Storage.StoreAsync($"own {lane}", i);
            });
        }

        World.Advance(20 * Second);
        Assert.Single(peers[0].Disk.VersionsOf("family:theirs"));
    }

    // The liar offers whatever its disk has.
    private void Offer(SimulatedPeer liar, params DocumentEntry[] entries)
    {
        liar.Crash();
        liar.Disk.Write(liar.Home, [.. entries.Select(entry => new StoredEntry(entry.Slot, new(entry, RecordProof.Unsigned), IsPending: true))]);
        liar.Join();
        World.Advance(Minute);
    }
}
