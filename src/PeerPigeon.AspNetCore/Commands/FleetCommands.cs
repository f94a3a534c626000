using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The member table, and the diagnosis and repair of other members, shared by JSON Lines and the HTTP API.</summary>
internal sealed class FleetCommands(IPeerPigeonMesh mesh, TimeProvider time)
{
    public FleetBody Table() => new(Managed: mesh.FindRoster() is not null, [.. mesh.GetMemberTable().Select(FleetMemberBody.Of)]);

    public async Task<PongBody> PingAsync(PingRequest request, CancellationToken stop) =>
        PongBody.Of(await mesh.PingAsync(To.Parse(request.Member), stop));

    public async Task<ForgottenBody> ForgetAsync(ForgetRequest request, CancellationToken stop)
    {
        if ((request.Member is null) == (request.Tag is null))
            throw new MeshException(MeshErrors.BadCommand, "give either 'member' or 'tag'");
        To members = request.Tag is { } tag ? MessagingFields.Tagged(tag) : To.Parse(request.Member!);
        return new(BodyJson.Texts(await mesh.ForgetMembersAsync(members, stop)));
    }

    public RemoteMember Find(string member) => new(mesh, mesh.Roster, To.Parse(member), time);
}

/// <summary>An admin's commands at another member.</summary>
internal sealed class RemoteMember(IPeerPigeonMesh mesh, MeshRoster roster, To member, TimeProvider time)
{
    public QueueCommands Queue => new(mesh, time, roster.QueueOf(member));

    public async Task<MemberStatusBody> StatusAsync(CancellationToken stop) => MemberStatusBody.Of(await roster.GetStatusAsync(member, stop));

    public async Task<LossesClearedBody> ClearLossesAsync(CancellationToken stop) => new([.. await roster.ClearStorageLossesAsync(member, stop)]);
}
