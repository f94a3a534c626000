using PeerPigeon.Actors;

namespace PeerPigeon.Dashboard.Rooms;

/// <summary>An open room on the Rooms tab.</summary>
internal sealed record RoomRow(string Name, IPeerPigeonMesh Mesh, MeshStatus Status, IReadOnlyList<MeshStatus.Problem> Problems)
{
    public bool LacksHub => Status is { IsActive: true, Connected: false, IsLanOnly: false };

    public bool HasTrouble => LacksHub || !Status.IsActive || Problems.Count > 0;

    /// <summary>The problem that reports the missing hub, which a room has only after a grace period.</summary>
    public MeshStatus.Problem? HubProblem => LacksHub ? Problems.FirstOrDefault(problem => problem.Code == MeshStatus.Problem.NoHub) : null;

    /// <summary>The other problems. The tab reports a missing hub once for all rooms.</summary>
    public IEnumerable<MeshStatus.Problem> OwnProblems => Problems.Where(problem => problem != HubProblem);

    public static RoomRow Of(MeshHandle room) => new(room.Name, room.Mesh, room.Mesh.GetStatus(), room.Mesh.GetProblems());

    public static MeshStatus.Problem ToProblem(MeshRegistry.Problem problem) => new(problem.Code, problem.Detail, problem.Remedy);
}
