using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>A direct link in a private network opens only between holders of the network key.</summary>
public sealed class PrivateLinkTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    private static readonly NetworkKey Key = NetworkKey.Create(new Random(1)).Rotate(Now, new Random(2));
    private static readonly NetworkName Name = Key.NameOf(DirectPair.Garden);

    [Fact]
    public async Task Two_members_are_linked_also_while_one_has_only_the_old_key()
    {
        await using var pair = new DirectPair();
        using NetworkCipher both = Cipher(Key), fresh = Cipher(Key.WithoutOld(Now));

        (ILink a, ILink b) = await pair.OpenAsync(By(pair.OfA, both), By(pair.OfB, fresh));

        Assert.True(a.IsSealed && b.IsSealed && a.IsProven && b.IsProven);
    }

    [Theory]
    [InlineData("no key", true)]
    [InlineData("no key", false)]
    [InlineData("another key", true)]
    [InlineData("another key", false)]
    public async Task Peer_with_ids_name_and_token_but_without_the_key_gets_no_link(string has, bool isCaller)
    {
        await using var pair = new DirectPair();
        using NetworkCipher ours = Cipher(Key), foreign = Cipher(NetworkKey.Create(new Random(3)));
        NetworkCipher? theirs = has == "no key" ? null : foreign;

        (DirectSide a, DirectSide b) = await pair.ShakeAsync(By(pair.OfA, isCaller ? theirs : ours), By(pair.OfB, isCaller ? ours : theirs));

        // A calls B first, and B then A: whichever of them is the member refuses.
        DirectLinkTransport member = isCaller ? pair.TransportB : pair.TransportA;
        await Guard.Until(() => member.Counters.Refused(DirectRefusal.NoMember) > 0);
        Assert.False(a.IsOver && a.Link.IsCompletedSuccessfully && b.IsOver && b.Link.IsCompletedSuccessfully);
    }

    private static LinkHandshake By(LinkHandshake handshake, NetworkCipher? members) => handshake with { Network = Name, Members = members };

    private static NetworkCipher Cipher(NetworkKey key) => new(key, Name, new SecureRandom(), TimeProvider.System);
}
