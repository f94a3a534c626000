using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The member table, and the diagnosis and repair of other members, shared by JSON Lines and the HTTP API.</summary>
internal sealed class FleetCommands(IPeerPigeonMesh mesh, TimeProvider time)
{
    public FleetBody Table() => new(Managed: mesh.FindRoster() is not null, [.. mesh.GetMemberTable().Select(FleetMemberBody.Of)]);

    public async Task<PongBody> PingAsync(PingRequest request, CancellationToken stop) =>
        PongBody.Of(await mesh.PingAsync(To.Parse(request.Member), stop));

    public async Task<MemberStatusBody> StatusAsync(CommandFields fields, CancellationToken stop) =>
        MemberStatusBody.Of(await mesh.Roster.GetStatusAsync(Member(fields), stop));

    public async Task<LossesClearedBody> ClearLossesAsync(CommandFields fields, CancellationToken stop) =>
        new([.. await mesh.Roster.ClearStorageLossesAsync(Member(fields), stop)]);

    public async Task<ForgottenBody> ForgetAsync(ForgetRequest request, CancellationToken stop)
    {
        if ((request.Member is null) == (request.Tag is null))
            throw new MeshException(MeshErrors.BadCommand, "give either 'member' or 'tag'");
        To members = request.Tag is { } tag ? MessagingFields.Tagged(tag) : To.Parse(request.Member!);
        return new(BodyJson.Texts(await mesh.ForgetMembersAsync(members, stop)));
    }

    public QueueCommands QueueOf(CommandFields fields) => new(mesh, time, mesh.Roster.QueueOf(Member(fields)));

    private static To Member(CommandFields fields) => To.Parse(fields.Text("member"));
}
