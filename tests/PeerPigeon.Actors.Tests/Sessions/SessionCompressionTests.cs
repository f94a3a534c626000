using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class SessionCompressionTests
{
    [Fact]
    public void Payload_for_many_members_is_compressed_once()
    {
        SessionCompression compression = new();
        TopicPayload payload = new("prices", new byte[10_000]);
        SessionMessage[] messages =
        [
            new SessionMessage.Request(1, TimeSpan.FromSeconds(1), payload),
            new SessionMessage.Request(2, TimeSpan.FromSeconds(1), payload),
            new SessionMessage.Publish(0, 1, TimeSpan.Zero, payload),
        ];

        byte[][] compressed = [.. messages.Select(message => Assert.IsType<SessionMessage.Compressed>(compression.Apply(message)).Bytes)];

        Assert.All(compressed, bytes => Assert.Same(compressed[0], bytes));
    }
}
