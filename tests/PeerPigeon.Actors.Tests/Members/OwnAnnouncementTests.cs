using Akka.Actor;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Announcements are hours apart, so whatever outdates one has to trigger the next.</summary>
public sealed class OwnAnnouncementTests : IDisposable
{
    private readonly VirtualActors _actors = new();
    private readonly MessageCipher _cipher = new([]);
    private readonly Probe _router;
    private TimeSpan _clockOffset;

    public OwnAnnouncementTests()
    {
        _router = _actors.NewProbe();
        MeshContext mesh = _actors.Mesh with
        {
            Ports = _actors.Mesh.Ports with { Cipher = _cipher, WallClock = () => _actors.Time.Now + _clockOffset },
        };
        (IActorRef members, _) = _actors.StartBelow(MembersActor.Props(mesh, Team, _router.Ref, _actors.NewProbe().Ref));
        FakeLinks links = new(table => _actors.Tell(members, table));
        links.OpenNative(Peer(1), _actors.NewProbe().Ref, Capabilities.Members);
        _actors.Time.Advance(TimeSpan.FromMinutes(1));
    }

    private MemberNotice.Alive[] Announcements => [.. _router.All<NetworkRouterProtocol.Flood>()
        .Select(flood => MemberNotice.TryRead(flood.Content, out MemberNotice? notice, out _) ? notice : null).OfType<MemberNotice.Alive>()];

    public void Dispose()
    {
        _actors.Dispose();
        _cipher.Dispose();
    }

    [Theory, InlineData(-1), InlineData(48)]
    public void Corrected_clock_is_announced_within_a_minute(int hours)
    {
        _clockOffset = TimeSpan.FromHours(hours);
        _actors.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(3, Announcements.Length);

        _actors.Time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(3, Announcements.Length);
    }

    [Fact]
    public void New_encryption_key_is_announced_within_a_minute()
    {
        string key = _cipher.KeyAt(_actors.Time.Now + MessageCipher.KeyLifetime).PublicKey;

        _actors.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal([false, false, true], Announcements.Select(alive => alive.EncryptionKey == key));
    }
}
