using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A fixture in which members come and go around the office.</summary>
public abstract class FormerMemberSpec(string settings = "") : DurableSpec(settings)
{
    protected TestPeer AddTemporary(string name) => AddWithDisk(name, mesh => mesh.IsTemporary = true);

    /// <summary>Enqueues a message to all, and returns its addressees.</summary>
    protected PeerId[] Addressees() => [.. Enqueue(0, "flush", to: To.All).Addressees];

    protected PeerId[] Listed() => [.. Office.Mesh.GetMemberTable().Select(member => member.PeerId)];

    protected IReadOnlyList<PeerId> Forget(To members) => World.Run(() => Office.Mesh.ForgetMembersAsync(members));

    protected void AssertRemembered(TestPeer member)
    {
        Assert.Contains(member.Id, Addressees());
        Assert.Contains(member.Id, Listed());
    }

    protected void AssertForgotten(TestPeer member)
    {
        Assert.DoesNotContain(member.Id, Addressees());
        Assert.DoesNotContain(member.Id, Listed());
    }
}
