using Microsoft.Extensions.Hosting;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>Peers that reuse an id.</summary>
[Trait("Tier", "Commit")]
public sealed class HostedIdentityTests : IAsyncLifetime
{
    private HostedNetwork _network = null!;

    public async Task InitializeAsync() => _network = await HostedNetwork.StartAsync();

    public async Task DisposeAsync() => await _network.DisposeAsync();

    [Fact]
    public async Task Peer_that_returns_without_its_key_is_warned_that_its_messages_are_dropped()
    {
        IPeerPigeonMesh member = Of(await _network.HostAsync());
        Task<MemberJoined> joined = Next<MemberJoined>(handler => member.MemberJoined += handler);
        IHost first = await _network.HostAsync();
        Protocol.PeerId id = Of(first).PeerId;
        Assert.True((await joined.WaitAsync(HangGuard)).Member.Verified);
        await first.StopAsync();

        IPeerPigeonMesh again = Of(await _network.HostAsync(options => (options.PeerId, options.AutoConnect) = (id.ToString(), false)));
        var told = new TaskCompletionSource<MeshStatusChanged>(TaskCreationOptions.RunContinuationsAsynchronously);
        again.StatusChanged += (_, change) =>
        {
            if (change.Change == MeshStatusChange.Error)
                told.TrySetResult(change);
        };
        await again.ConnectAsync();
        await again.SendMessageAsync("without").WaitAsync(HangGuard);

        MeshStatusChanged error = await told.Task.WaitAsync(HangGuard);
        Assert.Equal(MeshErrors.KeyMissing, error.ErrorCode);
        Assert.Contains($"members know peer id {id} by its key", error.Message, StringComparison.Ordinal);
    }
}
