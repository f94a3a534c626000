using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A member that falls back while it has neighbours sends them a leave notice, but is expected back.</summary>
public sealed class TemporaryFallbackTests() : FormerMemberSpec("peerpigeon.fallback { threshold = 3, return-threshold = 3 }")
{
    [Theory, InlineData(true), InlineData(false)]
    public void Fallback_is_not_a_goodbye(bool hasState)
    {
        World.AddPeer(mesh => mesh.NetworkName = "global");
        TestPeer replica = Add("api-1", mesh =>
        {
            mesh.AllowGlobalFallback = true;
            mesh.IsTemporary = hasState;
            mesh.StatePath = hasState ? "state" : null;
        });
        Pass(30);

        Carrier.Leave();
        World.WaitUntil(() => replica.Mesh.IsUsingGlobalFallback);
        Pass(30);

        Assert.False(Office.Mesh.GetMemberTable().Single(member => member.PeerId == replica.Id).IsOnline);
        Assert.Equal(hasState, Addressees().Contains(replica.Id));
    }
}
