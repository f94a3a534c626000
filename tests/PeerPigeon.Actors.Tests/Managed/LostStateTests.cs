using System.ComponentModel.DataAnnotations;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A program for a managed network that starts without a roster.</summary>
public sealed class LostStateTests : MessagingSpec
{
    private const string Reason = "not in a managed network";

    private static readonly To Offices = To.Role("office");

    [Theory]
    [InlineData(null)]
    [InlineData("state")]
    public void Start_fails_if_a_managed_network_is_required(string? statePath) => Assert.Throws<ValidationException>(() => Add("shop", mesh =>
    {
        mesh.StatePath = statePath;
        mesh.RequireManagedNetwork = true;
    }));

    [Fact]
    public void Work_for_a_role_is_a_problem_while_it_waits()
    {
        TestPeer shop = Add("shop", mesh => mesh.StatePath = "state");
        EnqueuedMessage sent = World.Run(() => shop.Mesh.EnqueueAsync(Offices, "sales", 1, TimeSpan.FromDays(1)));
        Pass(5);
        Assert.Contains(Reason, Assert.Single(shop.Mesh.GetProblems()).Detail, StringComparison.Ordinal);

        World.Run(() => shop.Mesh.Queue.CancelAsync(sent.MessageId));
        Pass(5);
        Assert.Empty(shop.Mesh.GetProblems());
    }

    [Fact]
    public void Request_to_a_role_gives_the_reason()
    {
        TestPeer shop = Add("shop");
        Serve(Add("stranger"));
        Pass(10);

        Assert.Contains(Reason, Fails(MeshErrors.NoHandler, () => Ask(shop, Offices)).Message, StringComparison.Ordinal);
        Assert.Empty(AskAll(shop, Offices));
        Pass(1);
        Assert.Contains(Reason, Assert.Single(shop.Mesh.GetProblems()).Detail, StringComparison.Ordinal);
        Pass(600);
        Assert.Empty(shop.Mesh.GetProblems());
    }
}
