using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class TypedOverloadTests : MessagingSpec
{
    private static readonly Reading Exact = new(1234567890.123456789012345678m, long.MaxValue, "2020-01-01T00:00:00+02:00");

    [Theory]
    [InlineData("disk")]
    [InlineData(null)]
    public void Typed_documents_and_records_survive_a_crash_only_with_a_disk(string? statePath)
    {
        TestPeer peer = Add("office", mesh => mesh.StatePath = statePath);
        Pass(5);
        World.Run(() => peer.Mesh.Storage.StoreAsync("reading", Exact, new() { Space = DocumentSpace.Shared }));
        World.Run(() => peer.Mesh.Dht.PutAsync("reading", Exact));
        peer.Crash();
        peer.Start();
        Pass(5);
        Assert.Equal(statePath is null ? null : Exact, World.Run(() => peer.Mesh.Storage.GetAsync<Reading>("reading")));
        Assert.Equal(statePath is null ? null : Exact, World.Run(() => peer.Mesh.Dht.GetAsync<Reading>("reading")));
    }

    [Fact]
    public void Direct_sends_accept_names_and_typed_values()
    {
        TestPeer office = Add("office"), edge = Add("edge");
        List<object?> received = [];
        edge.Mesh.MessageReceived += (_, message) => received.Add(message.GetContent<Reading>());
        edge.Mesh.BinaryReceived += (_, binary) => received.Add(binary.Data.Length);
        World.Run(() => office.Mesh.SendDirectMessageAsync(To.Name("edge"), Exact));
        World.Run(() => office.Mesh.SendDirectMessageAsync(edge.Id, Exact));
        World.Run(() => office.Mesh.SendBinaryAsync(To.Name("edge"), new byte[3]));
        Pass(1);
        Assert.Equal([Exact, Exact, 3], received);
        Fails(MeshErrors.UnknownPeer, () => World.Run(() => office.Mesh.SendStreamAsync(To.Name("nobody"), Stream.Null)));
    }

    [Fact]
    public void Calls_that_fit_the_token_overload_still_bind_to_it()
    {
        System.Linq.Expressions.Expression<Action<IPeerPigeonMesh>>[] calls =
        [
            mesh => mesh.Storage.StoreAsync("a", "text", null, default),
            mesh => mesh.Dht.PutAsync("a", 1, null, default),
            mesh => mesh.SendDirectMessageAsync(mesh.PeerId, new Newtonsoft.Json.Linq.JObject(), null, default),
        ];
        Assert.All(calls, call => Assert.False(((System.Linq.Expressions.MethodCallExpression)call.Body).Method.IsGenericMethod));
    }

    private sealed record Reading(decimal Amount, long Count, string Text);
}
