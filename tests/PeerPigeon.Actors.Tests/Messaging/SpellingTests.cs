using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class SpellingTests : DurableSpec
{
    private const string Composed = "z\u00fcrich", Decomposed = "zu\u0308rich";

    [Theory, InlineData(Composed, Decomposed), InlineData(Decomposed, Composed)]
    public void Topic_reaches_a_subscription_and_a_handler_in_another_spelling(string sent, string awaited)
    {
        List<TopicMessage<int>> exact = Subscribe<int>(Edge, $"shops.{awaited}"), wide = Subscribe<int>(Edge, $"*.{awaited}");
        Serve(Edge, awaited);
        Pass(5);

        Publish(Office, $"shops.{sent}", 7);
        Pass(5);

        // Members of 0.3.0 compare exactly, so the topic must travel as it was written.
        Assert.All([exact, wide], received => Assert.Equal($"shops.{sent}", Assert.Single(received).Topic));
        Assert.Equal("edge", Ask(Office, To.Any, sent));
        Fails(MeshErrors.Conflict, () => Serve(Edge, sent));
    }

    [Fact]
    public void Name_in_two_spellings_is_one_name()
    {
        TestPeer shop = AddWithDisk(Decomposed);
        Serve(shop);
        Pass(15);
        Assert.Equal(Decomposed, Ask(Office, To.Name(Composed)));
        Assert.Equal(Decomposed, Ask(Office, To.Tag("Role", Composed)));

        TestPeer namesake = Add(Composed);
        Pass(15);
        Fails(MeshErrors.AmbiguousName, () => Ask(Office, To.Name(Decomposed)));

        World.Run(() => namesake.Mesh.DisconnectAsync());
        Pass(15);
        World.Run(() => shop.Mesh.DisconnectAsync());
        Restart(Office);
        Pass(15);
        Assert.Equal(shop.Mesh.PeerId, Enqueue(1, to: To.Name(Composed)).To);
    }

    [Fact]
    public void Pattern_in_MQTT_syntax_is_refused()
    {
        Fails(MeshErrors.BadTopic, () => Edge.Mesh.SubscribeAsync<int>("home/+/lamp"));
        Fails(MeshErrors.BadTopic, () => Serve(Edge, "commands/#"));
    }
}
