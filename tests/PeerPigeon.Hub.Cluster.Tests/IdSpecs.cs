using System.Buffers.Text;
using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>A peer id belongs to one session in the whole cluster.</summary>
[Trait("Tier", "Commit")]
public sealed class IdSpecs
{
    private static readonly TimeSpan TakeOver = TimeSpan.FromSeconds(4);

    [Fact]
    public void Responsive_session_keeps_its_id_against_a_claim_at_another_process()
    {
        using VirtualCluster hub = new();
        VirtualClient first = hub.Join(0, 1, "gaming");
        VirtualClient second = hub.Connect(1, 1);
        hub.Time.Advance(TakeOver);
        Assert.Equal((1008, "Peer already connected"), second.Closed);
        Assert.True(first.IsConnected);
        Assert.Equal(1, hub[0].Counters.Of(Refusal.PeerAlreadyConnected));
    }

    [Fact]
    public void Unresponsive_session_is_replaced_by_one_at_another_process()
    {
        using VirtualCluster hub = new();
        VirtualClient dead = hub.Join(0, 1, "gaming");
        dead.AnswersPings = false;
        VirtualClient second = hub.Connect(1, 1);
        Assert.False(second.IsConnected);
        hub.Time.Advance(TakeOver);
        Assert.True(second.IsConnected);
        Assert.Equal((1008, "Replaced by a newer connection"), dead.Closed);
        Assert.Equal((0, 1), ((int)hub[0].Counters.Sessions, (int)hub[1].Counters.Sessions));
    }

    [Fact]
    public void Key_proof_takes_the_id_from_a_responsive_session_at_another_process()
    {
        using VirtualCluster hub = new();
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] spki = key.ExportSubjectPublicKeyInfo();
        PeerId id = PeerId.FromPublicKey(spki);
        VirtualClient squatter = hub.Connect(0, id.ToString());
        VirtualClient owner = hub.Connect(1, id.ToString());
        var nonce = (string)owner.Of("challenge").Single()["data"]!["nonce"]!;
        string signature = Base64Url.EncodeToString(key.SignData(KeyProof.SignedBytes(nonce, id), HashAlgorithmName.SHA256));
        owner.SendText($$$"""{"type":"proof","data":{"key":"{{{Base64Url.EncodeToString(spki)}}}","signature":"{{{signature}}}"}}""");
        Assert.True(owner.IsConnected);
        Assert.Equal((1008, "Replaced by a newer connection"), squatter.Closed);
    }

    [Fact]
    public void Id_is_released_when_its_session_ends()
    {
        using VirtualCluster hub = new();
        hub.Connect(0, 1).Break();
        Assert.True(hub.Connect(1, 1).IsConnected);
    }

    [Fact]
    public void An_id_that_another_connection_of_the_same_client_inherits_stays_protected()
    {
        using VirtualCluster hub = new();
        VirtualClient first = hub.Connect(0, 1), heir = hub.Connect(0, 1);
        first.Break();
        Assert.True(heir.IsConnected);
        VirtualClient stranger = hub.Connect(1, 1);
        hub.Time.Advance(TakeOver);
        Assert.Equal((1008, "Peer already connected"), stranger.Closed);
    }

    [Fact]
    public void Client_of_a_killed_process_regains_its_id_at_another_process_within_four_seconds()
    {
        using VirtualCluster hub = new();
        hub.Connect(0, 1);
        hub.Time.Advance(TimeSpan.FromSeconds(1));
        hub.Kill(0);
        VirtualClient again = hub.Connect(1, 1);
        hub.Time.Advance(TakeOver);
        Assert.True(again.IsConnected);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Id_is_granted_at_once_when_its_process_has_been_silent_for_the_take_over_wait(int processes)
    {
        using VirtualCluster hub = new(processes);
        hub.Connect(0, 1);
        hub.Time.Advance(TimeSpan.FromSeconds(1));
        hub.Freeze(0);
        hub.Time.Advance(TimeSpan.FromSeconds(1));
        VirtualClient early = hub.Connect(1, 1);
        hub.Time.Advance(TimeSpan.FromSeconds(0.9));
        Assert.False(early.IsConnected);
        hub.Time.Advance(TimeSpan.FromSeconds(1.6));
        Assert.True(early.IsConnected);
    }

    [Fact]
    public void No_client_id_can_make_its_process_look_unresponsive()
    {
        using VirtualCluster hub = new();
        hub.Connect(0, new string('0', 40));
        VirtualClient present = hub.Connect(0, 1);
        hub.Time.Advance(TimeSpan.FromSeconds(10));
        hub.CutOffRegistries();
        VirtualClient another = hub.Connect(1, 1);
        hub.Time.Advance(TakeOver);
        Assert.Equal((1008, "Peer already connected"), another.Closed);
        Assert.True(present.IsConnected);
    }

    [Fact]
    public void Unreachable_registries_admit_new_ids_but_not_ids_in_use()
    {
        using VirtualCluster hub = new(processes: 3);
        VirtualClient present = hub.Connect(0, 1);
        hub.CutOffRegistries();
        VirtualClient another = hub.Connect(1, 1), stranger = hub.Connect(1, 2);
        hub.Time.Advance(TimeSpan.FromSeconds(1.5));
        Assert.True(stranger.IsConnected);      // as soon as all other processes have replied that they do not know the id
        hub.Time.Advance(TakeOver);
        Assert.Equal((1008, "Peer already connected"), another.Closed);
        Assert.True(present.IsConnected);
    }

    [Fact]
    public void Delayed_claim_does_not_take_the_id_from_a_later_session()
    {
        using VirtualCluster hub = new();
        hub.CutOffRegistries();
        VirtualClient first = hub.Connect(0, 1);
        hub.Time.Advance(TakeOver);
        Assert.True(first.IsConnected);
        first.Break();
        VirtualClient second = hub.Connect(1, 1);
        hub.Time.Advance(TakeOver);
        hub.RestoreRegistries();
        hub.Time.Advance(TakeOver);
        Assert.True(second.IsConnected);
        VirtualClient third = hub.Connect(0, 1);
        hub.Time.Advance(TakeOver);
        Assert.Equal((1008, "Peer already connected"), third.Closed);
    }

    [Fact]
    public void Restarted_registries_relearn_the_owners_of_ids()
    {
        using VirtualCluster hub = new();
        VirtualClient first = hub.Connect(0, 1);
        hub.LoseEntities();
        VirtualClient second = hub.Connect(1, 1);
        hub.Time.Advance(TakeOver);
        Assert.Equal((1008, "Peer already connected"), second.Closed);
        Assert.True(first.IsConnected);
    }
}
