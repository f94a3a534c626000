using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A managed network in virtual time, with its first admin.</summary>
public abstract class ManagedSpec : MessagingSpec
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    protected ManagedSpec(string settings = "") : base(settings)
    {
        Office = World.AddFirstAdmin(mesh => (mesh.NetworkName, mesh.Name, mesh.StatePath, mesh.Buckets) = ("chain", "office", "office", ["*"]));
        Pass(11);
    }

    protected TestPeer Office { get; }

    protected static void Restart(TestPeer peer)
    {
        peer.Crash();
        peer.Start();
    }

    protected static string[] NamesAt(TestPeer peer) =>
        [.. peer.Mesh.Roster.GetSnapshot().Members.Select(member => member.Name).Order(StringComparer.Ordinal)];

    private protected static MeshView ViewOf(TestPeer peer) => ((PeerPigeonMesh)peer.Mesh).View;

    protected string Invite(string name, string role = "shop", TestPeer? admin = null, TimeSpan? expiresIn = null) =>
        World.Run(() => (admin ?? Office).Mesh.Roster.InviteAsync(name, [role], expiresIn));

    protected TestPeer Redeem(string invitation, Action<MeshOptions>? configure = null) => World.AddPeer(mesh =>
    {
        (mesh.Invitation, mesh.StatePath) = (invitation, "state");
        configure?.Invoke(mesh);
    });

    protected void AwaitAdmission(TestPeer peer) => World.Run(() => peer.Mesh.Roster.WaitUntilAdmittedAsync());

    protected TestPeer Admit(string name, string role = "shop", TestPeer? admin = null, Action<MeshOptions>? configure = null)
    {
        TestPeer peer = Redeem(Invite(name, role, admin), configure);
        AwaitAdmission(peer);
        Pass(5);
        return peer;
    }

    /// <summary>Gives the role <c>shop</c> these rules, in JSON with single quotes.</summary>
    protected void Allow(string rules)
    {
        World.Run(() => Office.Mesh.Roster.SetPolicyAsync($"{{ 'roles': {{ 'shop': {{ {rules} }} }} }}".Replace('\'', '"')));
        Pass(3);
    }

    protected void Remove(TestPeer member, TestPeer? admin = null) => World.Run(() => (admin ?? Office).Mesh.Roster.RemoveAsync(member.Id));

    protected void Store(TestPeer peer, string name, int value, string bucket = "default") =>
        World.Run(() => peer.Mesh.Storage.Bucket(bucket).StoreAsync(name, value, Shared));

    protected int? Read(TestPeer peer, string name, string bucket = "default") =>
        (int?)World.Run(() => peer.Mesh.Storage.Bucket(bucket).GetAsync(name, new() { Space = DocumentSpace.Shared }))?.Value;

    protected void AssertForbidden(string reason, Func<Task> call) =>
        Assert.Contains(reason, Fails(MeshErrors.Forbidden, () => World.Run(call)).Message, StringComparison.Ordinal);
}
