using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>The receiver's limit is that of older versions, less the room for a full path and for the codes of problems.</summary>
[Trait("Tier", "Commit")]
public sealed class LargestAnnouncementTests() : MessagingSpec($"peerpigeon.members.max-bytes = {8192 - GossipFrame.MaxWayBytes - 256}")
{
    [Theory, InlineData(1), InlineData(8)]
    public void Encrypted_announcement_with_every_limit_reached_is_accepted(int topicsEach)
    {
        string key = NetworkKey.Create().ToText();
        TestPeer observer = Add("observer", mesh => mesh.NetworkKey = key);
        TestPeer largest = Add(new string('東', Labels.MaxNameLength), mesh =>
        {
            (mesh.NetworkKey, mesh.StatePath, mesh.IsTemporary) = (key, "disk", true);
            mesh.Tags.Clear();
            for (var tag = 0; tag < Labels.MaxTags; tag++)
                mesh.Tags[$"t{tag:00}"] = new string('v', (Labels.MaxTagBytes / Labels.MaxTags) - 6);
        });
        for (var number = 0; number < 20; number++)
            Subscribe<int>(largest, $"{number:00}{new string('s', 52)}");
        for (var number = 0; number < MemberProfile.MaxGroups * topicsEach; number++)
            Serve(largest, $"handled{number:00000}", options: new() { Subscriber = $"subscriber-{number % MemberProfile.MaxGroups:00000}" });
        Pass(30);

        MemberProfile profile = ((PeerPigeonMesh)observer.Mesh).View.Overlay.MembersOf(observer.Mesh.NetworkName)!.Members
            .Single(member => member.Id == largest.Id).Profile!;
        Assert.Equal((MemberProfile.MaxGroups, 20), (profile.Handlers.Length, profile.Subscriptions.Length));
        Assert.Equal((topicsEach > 1, true), (profile.IsSummary, MemberProfile.Fits(profile.Handlers)));
        Assert.NotNull(profile.RegistryDigest);
        Fails(MeshErrors.TooLarge, () => Serve(largest, "more", options: new() { Subscriber = "x" }));
    }
}
