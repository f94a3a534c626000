using System.Collections.Immutable;
using System.Globalization;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.MeshStatus;

namespace PeerPigeon.Actors.Mesh;

/// <summary>
/// Computes the problems of a peer. The <see cref="MonitorActor"/> supplies those that depend on time, and any thread may read them.
/// </summary>
internal sealed class ProblemList(MeshContext mesh, MeshView view, OutdatedReports outdated, IMeshClock clock)
{
    /// <summary>Whether the hub or the servers have been gone for longer than a restart takes.</summary>
    public volatile bool LacksHub, LacksServer;

    /// <summary>Whether the hub has lately been connected to another process with this peer's id.</summary>
    public volatile bool IsRivalled;

    /// <summary>Whether a member of the private home network encrypts its profile with a key that this peer does not have.</summary>
    public volatile bool LacksKey;

    /// <summary>A role that a call has lately addressed, although this peer has no roster.</summary>
    public volatile string? UnmanagedRole;

    /// <summary>Why the last hub was refused, until one has been joined.</summary>
    public volatile string? OutdatedHub;

    public HubFailures HubFailures { get; } = new();

    /// <summary>Whether the network has signed hubs, and this peer is connected to another.</summary>
    public bool IsAtReserve => view.Managed?.Roster.Hubs is [_, ..] signed && view.Status is { Connected: true, SignalingUrl: { } hub }
        && !signed.Any(one => HubAddress.WithoutToken(one) == hub);

    private Diagnosis? RosterFault => view.Managed?.Fault is { } error ? new(error) : null;

    public ImmutableArray<Problem> Read() => [.. OfConnection(), .. OfStorage(), .. OfMemory(), .. OfClock(), .. OfRoster()];

    private IEnumerable<Problem> OfConnection()
    {
        Uri? signed = view.Managed?.Roster.Hubs.FirstOrDefault();
        if (LacksHub && OutdatedHub is null && view.Status is { Connected: false, SignalingUrl: { } hub })
            yield return NoHub("no hub can be reached, such as", signed ?? hub);
        else if (LacksHub && IsAtReserve && signed is not null)
            yield return NoHub("a former hub is in use, because none of the signed ones can be reached, such as", signed);
        if (LacksServer && view.Overlay.AwaitsServer)
            yield return ProblemCodes.Describe(Problem.NoServer);
        else if (mesh.Settings.NodeType == NodeType.Server && FindUnreachableServer() is { } other)
            yield return new(Problem.NoServer, $"no link opens to the server {other.PeerId}: {other.Cause}", other.Remedy);
        if (IsRivalled)
            yield return ProblemCodes.Describe(Problem.Cloned) with { Detail = "another process is connected to the hub with this peer's id" };
        if (LacksKey)
            yield return ProblemCodes.Describe(Problem.OutdatedKey);
        if (outdated.Detail is { } peers)
            yield return ProblemCodes.Describe(Problem.OutdatedVersion) with { Detail = peers };
        if (OutdatedHub is { } refusal)
            yield return ProblemCodes.Describe(Problem.OutdatedVersion) with { Detail = refusal };
    }

    private Problem NoHub(string detail, Uri hub)
    {
        Problem problem = ProblemCodes.Describe(Problem.NoHub) with { Detail = $"{detail} {HubFailures.Describe(hub)}" };
        return view.Managed?.Hubs.WithholdsToken(hub) == true
            ? problem with { Remedy = "this peer's token is used with TLS, so that hub does not get it: sign a wss:// address, or name it in --hub" }
            : problem;
    }

    private UnreachablePeer? FindUnreachableServer() => view.Status.UnreachablePeers.FirstOrDefault(peer =>
        mesh.Ports.Members.In(peer.NetworkName).GetValueOrDefault(peer.PeerId) is { NodeType: NodeType.Server, IsOnline: false });

    private IEnumerable<Problem> OfStorage()
    {
        if ((view.StorageFault ?? RosterFault ?? view.StorageShortage) is { } disk)
            yield return ProblemCodes.From(disk.IsAboutMemory ? Problem.Memory : Problem.Disk, disk);
        if (view.Runtime.Stores?.Losses.Max(StringComparer.Ordinal) is { } loss)      // each begins with its time
            yield return ProblemCodes.Describe(Problem.DamagedState) with { Detail = loss };
        IEnumerable<Diagnosis> ofOutboxes = view.Queue.Host.OutboxProblems.SelectMany(outbox => outbox.Value);
        foreach (Diagnosis warning in view.Queue.Snapshot.Warnings.Concat(ofOutboxes).Concat(view.Queue.Host.UnusedDirectories))
            yield return ProblemCodes.From(Problem.Messages, warning);
        foreach ((string network, int waiting) in view.Queue.Snapshot.OtherNetworks.Waiting)
        {
            yield return new Problem(
                Problem.Messages,
                $"{Plural.Of(waiting, "durable message waits", "durable messages wait")} in network '{network}' under this peer's former "
                + "network name or key",
                "return to that name and key to deliver them, or to list and cancel them");
        }
    }

    private IEnumerable<Problem> OfMemory()
    {
        MemoryBudget budget = mesh.Settings.Memory;
        if (mesh.Counters.Dht.ShardsShortOfMemory > 0)
            yield return new(Problem.Memory, $"records nearly fill their share of {budget}, beyond which new ones are refused", MemoryBudget.Remedy);
        if (view.Documents.Snapshot.IsShortOfMemory)
        {
            yield return new(
                Problem.Memory, $"documents nearly fill their share of {budget}, beyond which new ones are refused", MemoryBudget.Remedy);
        }

        if (mesh.Ports.Memory is { IsRefused: true } room)
            yield return new(Problem.Memory, room.Shortage, RoomMemory.Remedy);
        if (mesh.Ports.Heap?.Shortage is { } shortage)
            yield return ProblemCodes.From(Problem.Memory, shortage);
    }

    private IEnumerable<Problem> OfClock()
    {
        if (mesh.Clocks.FindOwnOffset(clock) is { } seconds)
        {
            yield return ProblemCodes.Describe(Problem.WrongClock) with
            {
                Detail = string.Create(
                    CultureInfo.InvariantCulture,
                    $"the clock is {Math.Abs(seconds):0} s {(seconds > 0 ? "ahead of" : "behind")} those of most members"),
            };
        }
    }

    private IEnumerable<Problem> OfRoster()
    {
        if (view.Managed is not { } network)
            return UnmanagedRole is { } role ? [ProblemCodes.From(Problem.Roster, UnmanagedRoles.Explain(role))] : [];

        Diagnosis?[] own = [network.Admission.Reason, FindWrongNodeType(network.Roster)];
        return
        [
            .. own.OfType<Diagnosis>().Concat(RosterProblems.OfAdministration(network)).Select(one => ProblemCodes.From(Problem.Roster, one)),
            .. RosterProblems.OfClones(network).Select(clone => ProblemCodes.From(Problem.Cloned, clone)),
        ];
    }

    private Diagnosis? FindWrongNodeType(Roster roster)
    {
        bool isServer = mesh.Settings.NodeType == NodeType.Server;
        if (isServer && roster.IsMember(mesh.Self) && !roster.MayServe(mesh.Self))
        {
            return new(
                "this peer is configured as a server, but the admins have named others", "add it with `pigeon servers set`, or change its node type");
        }

        return !isServer && roster.NamedServers.Any(server => server.Id == mesh.Self)
            ? new("this peer is named as a server, but is not configured as one", "start it with --node-type server")
            : null;
    }
}
