using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class PublishWindowTests : MessagingSpec
{
    [Fact]
    public void Unsent_bytes_of_a_topic_still_count_after_many_other_topics()
    {
        var mesh = (PeerPigeonMesh)Add("sender").Mesh;
        PublishWindow window = new(() => mesh.View.Runtime.Budget);
        TopicPayload large = new("busy", new byte[200_000]);
        Publication first = new(large, window);

        for (var i = 0; i < 1000; i++)
            new Publication(new TopicPayload($"job.{i}", default), window).Release();
        Publication second = new(large, window);
        first.Release();
        second.Release();

        Assert.Null(first.Released);
        Assert.NotNull(second.Released);
        Assert.Null(new Publication(large, window).Released);
    }
}
