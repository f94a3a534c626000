using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The life of a private document in <see cref="LifetimeScenario"/>, in a network with more devices than need to hold it.</summary>
internal sealed class PrivateEpisode(DeviceFleet fleet)
{
    private const int Custodians = 3, Bystanders = 4;

    // Longer than a former custodian keeps its copy.
    private static readonly TimeSpan ReleaseTime = TimeSpan.FromHours(1);

    private int _written;

    public void Play()
    {
        Device[] guests = [.. Enumerable.Range(0, Bystanders + 2).Select(_ => fleet.Add())];
        Device owner = guests[0];
        Device reader = guests[1];
        List<Device> others = [.. fleet.Regulars, .. guests[2..]];
        fleet.Meet([owner, reader, .. others]);

        // The reader is away when it is granted access, and the owner when the reader returns.
        fleet.Meet([owner, .. others]);
        string name = fleet.Call(() => owner.Storage.StoreAsync($"private/{++_written}", 1)).Name;
        fleet.Call(() => owner.Storage.GrantAsync(name, reader.Peer.Id));
        fleet.Call(() => owner.Storage.WaitForCopiesAsync(Custodians, DeviceFleet.Minute));
        fleet.Synchronize();
        ViolationException.ThrowUnless(
            !others.TrueForAll(device => Holds(device, owner)), QuietChecks.StoreFollowsData, "a private document was sent to every device");
        fleet.Meet([reader, .. others]);
        Expect(reader, name, "1");
        ExpectCustodians(owner, others);

        // Other devices take the place of custodians that are away.
        Device[] away = [.. others.Where(device => Holds(device, owner)).Take(2)];
        others.RemoveAll(away.Contains);
        fleet.Meet([reader, .. others]);
        ExpectCustodians(owner, others);

        // The owner has lost its disk. It must find its document before it reports absence.
        fleet.Restart(owner, (owner.Peer.Disk.Clear, []));
        owner.Peer.Join();
        fleet.World.Settle();
        Expect(owner, name, "1");
        fleet.Meet([owner, reader, .. others]);
        fleet.Call(() => owner.Storage.RevokeAsync(name, reader.Peer.Id));
        fleet.Call(() => owner.Storage.StoreAsync(name, 2));
        fleet.Synchronize();
        Expect(reader, name, MeshErrors.NotReadable);

        fleet.Call(() => owner.Storage.DeleteAsync(name));
        fleet.Synchronize();
        fleet.Meet([.. away, reader, .. others]);
        foreach (Device device in fleet.Online)
            ViolationException.ThrowUnless(!Holds(device, owner), ModelChecks.MatchesModel, $"device {device} holds a deleted private document");
        fleet.Meet(fleet.Regulars);
        Array.ForEach(guests, fleet.Stop);
    }

    private static bool Holds(Device device, Device owner) => device.EntriesOf(Item.DefaultBucket)
        .Any(entry => entry is { Kind: DocumentKind.Document, IsDeleted: false } && entry.Writer == owner.Peer.Id);

    // The reader can be one of the custodians.
    private void ExpectCustodians(Device owner, List<Device> others)
    {
        fleet.World.Advance(ReleaseTime);
        int holders = fleet.Online.Count(device => Holds(device, owner));
        // A device whose clock is hours behind is missing from the member lists, so another one substitutes for it.
        int unlisted = fleet.Online.Count(device => device.Peer.ClockSkew != TimeSpan.Zero);
        ViolationException.ThrowUnless(
            holders >= Custodians && holders <= Custodians + 1 + unlisted, QuietChecks.StoreFollowsData,
            $"{holders} of {others.Count + 1} devices hold a private document with one reader");
    }

    private void Expect(Device device, string name, string expected)
    {
        string read = fleet.Call(async () =>
        {
            try
            {
                return (await device.Storage.GetAsync(name))?.Value.ToString() ?? "nothing";
            }
            catch (MeshException error) when (error.Code == MeshErrors.NotReadable)
            {
                return error.Code;
            }
        });
        ViolationException.ThrowUnless(
            read == expected, ModelChecks.MatchesModel, $"device {device} reads a private document as {read} instead of {expected}");
    }
}
