using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class HeaderTests : MessagingSpec
{
    private static readonly Dictionary<string, string> Headers = new() { ["Tenant"] = "büro\r\n7", ["tenant"] = "", ["x"] = new('y', 16_000) };

    [Fact]
    public void Headers_reach_subscriptions_groups_and_handlers_beside_the_largest_value()
    {
        (TestPeer sender, TestPeer receiver) = (Add("sender", mesh => mesh.StatePath = "state"), Add("receiver", mesh => mesh.StatePath = "state"));
        List<TopicMessage<string>> plain = Subscribe<string>(receiver, "news"), grouped = Subscribe<string>(receiver, "news", new() { Group = "g" });
        List<TopicMessage<string>> handled = [];
        receiver.Mesh.Handle<string, int>("work", (_, message, _) =>
        {
            handled.Add(message);
            return Task.FromResult(1);
        });
        Pass(5);
        (CallOptions options, string value) = (new() { Headers = Headers }, new('x', (1024 * 1024) - 2));

        World.Run(async () =>
        {
            await sender.Mesh.PublishAsync("news", value, options);
            await sender.Mesh.AskAsync<int>(To.Any, "work", value, options);
            await sender.Mesh.EnqueueAsync(receiver.Id, "work", "durable", TimeSpan.FromHours(1), options);
        });
        Pass(5);

        Assert.Equal(2, handled.Count);
        Assert.All([Assert.Single(plain), Assert.Single(grouped), .. handled], message => Assert.Equal(Headers, message.Headers.ToDictionary()));
    }

    [Theory]
    [InlineData("", 1, "not valid")]
    [InlineData("a b", 1, "'a b'")]
    [InlineData("a:b", 1, "'a:b'")]
    [InlineData("a", 16 * 1024, "16385 bytes")]
    public void Bad_header_is_refused(string name, int length, string expected) => Assert.Contains(
        expected,
        Assert.Throws<ArgumentException>(() => new CallOptions { Headers = new Dictionary<string, string> { [name] = new('x', length) } }).Message);
}
