using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

public sealed partial class PeerPigeonMesh
{
    /// <inheritdoc />
    public async Task<MeshBackup> BackUpAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return await FindStoresAsync(cancellationToken) is { } stores
            ? await stores.BackUpAsync(PeerId, destination, cancellationToken)
            : throw new MeshException(MeshErrors.NoState, "this peer has no state directory on a disk to back up; set StatePath or --state");
    }

    /// <inheritdoc />
    public async Task<ImmutableArray<string>> ClearStorageLossesAsync(CancellationToken cancellationToken = default) =>
        (await FindStoresAsync(cancellationToken))?.ClearLosses() ?? [];

    /// <inheritdoc />
    public IReadOnlyList<MeshStatus.Problem> GetProblems()
    {
        IReadOnlyList<MeshStatus.Problem> problems = _view.Runtime.Problems?.Read() ?? [];
        if (_view.Runtime.ListingProblem is { } listing)
            problems = [listing, .. problems];
        return _view.Room is { } room ? [.. problems.Select(problem => RoomAdvice.For(room, problem))] : problems;
    }

    /// <summary>Replaces the problems of an application's outbox among those of this peer.</summary>
    internal void ReportOutbox(Type database, Diagnosis[] problems)
    {
        bool hadProblems = _view.Queue.Host.OutboxProblems.GetValueOrDefault(database) is [_, ..];
        _view.Queue.ChangeHost(host => host with { OutboxProblems = host.OutboxProblems.SetItem(database, problems) });
        if (hadProblems != problems.Length > 0)
            _view.Endpoints.Context?.Mesh.Monitor?.Tell(new MonitorProtocol.Review(), Akka.Actor.ActorRefs.NoSender);
    }

    /// <inheritdoc />
    public IReadOnlyList<MeshMembers.Entry> GetMemberTable() => _view.Runtime.MemberTable?.Read() ?? [];

    /// <inheritdoc />
    public Task<MeshMembers.Pong> PingAsync(To member, CancellationToken cancellationToken = default) =>
        _remote.PingAsync(MeshRoster.Single(member), cancellationToken);

    private async Task<IStateStores?> FindStoresAsync(CancellationToken cancellationToken)
    {
        await _calls.WhenStarted().WaitAsync(cancellationToken);
        return _view.Ending.Ended.IsCancellationRequested ? throw MeshShutdown.HasEnded() : _view.Runtime.Stores;
    }
}
