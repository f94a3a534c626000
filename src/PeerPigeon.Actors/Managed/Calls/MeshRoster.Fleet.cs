using System.Collections.Immutable;
using PeerPigeon.Actors.Managed;

namespace PeerPigeon.Actors;

// The hubs and servers of the network, and the diagnosis of its members.
public sealed partial class MeshRoster
{
    /// <summary>The hubs that this peer uses, in order of preference and without tokens: the signed ones, its own, and its reserve.</summary>
    public ImmutableArray<Uri> OwnHubs => [.. Network.Hubs.All.Select(Transport.HubAddress.WithoutToken)];

    private ImmutableArray<MeshMembers.Entry> Table => _view.Runtime.MemberTable?.Read() ?? [];

    /// <summary>Sets the hubs of all members, also of those that are off now. Each keeps the hubs that last worked as a reserve.</summary>
    /// <remarks>Members send their hub token to these URLs. Unlike <c>pigeon hubs set</c>, this call does not check what answers there.</remarks>
    /// <param name="hubs">Up to 16, the preferred one first. Without any, each member returns to its own.</param>
    /// <param name="includeTokens">Whether the URLs may contain an <c>access_token</c>, which every member can then read.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task SetHubsAsync(IEnumerable<Uri> hubs, bool includeTokens = false, CancellationToken cancellationToken = default)
    {
        Uri[] all = [.. hubs ?? throw new ArgumentNullException(nameof(hubs))];
        await ChangeAsync(admin => admin.SetHubs(all, includeTokens), cancellationToken);
    }

    /// <summary>Names the only members that count as servers. Each also needs <see cref="NodeType.Server"/>, and a replacement inherits it.</summary>
    /// <param name="names">Up to 16 members. Without any, every member may be a server again.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="MeshException">A name is not in the roster, or its member was last seen as a leaf.</exception>
    public async Task SetServersAsync(IEnumerable<string> names, CancellationToken cancellationToken = default)
    {
        string[] all = [.. names ?? throw new ArgumentNullException(nameof(names))];
        await ChangeAsync(
            admin =>
            {
                if (Table.FirstOrDefault(one => one.NodeType == NodeType.Leaf && all.Contains(one.Name, Protocol.Labels.NameComparer)) is { } leaf)
                    throw new MeshException(MeshErrors.BadCommand, $"member '{leaf.Name}' is a leaf; restart it with --node-type server first");
                admin.SetServers(all);
            },
            cancellationToken);
    }

    /// <summary>Asks a member for its status and problems.</summary>
    /// <exception cref="MeshException">This peer is no admin, or the member cannot be reached.</exception>
    public async Task<MemberStatus> GetStatusAsync(To member, CancellationToken cancellationToken = default)
    {
        _ = Network;
        return (await _remote.RunAsync(Single(member), new RemoteRequest(RemoteRequest.Status), cancellationToken)).Status
            ?? throw new MeshException(MeshErrors.BadContent, $"the answer of the {member} is incomplete; upgrade this peer");
    }

    /// <summary>Runs <see cref="IPeerPigeonMesh.ClearStorageLossesAsync"/> at a member, which logs it.</summary>
    /// <returns>The reports that were cleared.</returns>
    /// <inheritdoc cref="GetStatusAsync" path="/exception" />
    public async Task<IReadOnlyList<string>> ClearStorageLossesAsync(To member, CancellationToken cancellationToken = default)
    {
        _ = Network;
        return (await _remote.RunAsync(Single(member), new RemoteRequest(RemoteRequest.ClearLosses), cancellationToken)).Losses ?? [];
    }

    /// <summary>The durable messages of a member. An admin can list, retry and cancel them, and the member logs each change.</summary>
    /// <remarks>
    /// Reading their content, purging, decrypting and deleting a subscriber fail with <see cref="MeshErrors.Forbidden"/>. A member that reaches none
    /// of its servers refuses to cancel, because it may have missed the removal of an admin.
    /// </remarks>
    public IMeshQueue QueueOf(To member)
    {
        _ = Network;
        return new RemoteQueue(_remote, Single(member));
    }
}
