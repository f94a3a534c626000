using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>Values that pass without a token tree are printed like their tree.</summary>
public sealed class RawValueTests
{
    [Theory]
    [InlineData("[ -0, -0.0, 1.50, 1E3, 1e21, 1e-999, 25000000.12345678e0, 100000000000000000000, 0.12345678901234567890123456789012345 ]", 1)]
    [InlineData("""{"\u009b":"\ud800\/\u2028","\ud83d\ude00":[{},[],null,true,"2026-01-01T00:00:00.000Z"]}""", 1)]
    [InlineData("""{"Id":1,"Net":1.95}""", 5000)]
    public void Content_is_printed_like_its_tree(string element, int count)
    {
        CommandFields fields = CommandFields.Read(Encoding.UTF8.GetBytes($"{{\"v\":[{string.Join(',', Enumerable.Repeat(element, count))}]}}"), "line");
        JToken tree = RawJson.From(fields.Value("v")).ToToken();      // as the mesh delivers it
        JToken raw = fields.Content("v");

        Assert.False(raw.HasValues);
        Assert.Equal(JsonText.Of(tree, Formatting.Indented), JsonText.Of(raw, Formatting.Indented));
        Assert.Equal(
            $"{{\"event\":\"e\",\"timestamp\":0,\"v\":{JsonText.Of(tree)},\"next\":true}}",
            EventLine.Of(DateTimeOffset.UnixEpoch, "e", peer: null, ("v", raw), ("next", true)));
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("\"\n\u009b\U0001F600")]
    public void Large_text_is_printed_like_a_small_one(string piece)
    {
        JValue text = new(string.Concat(Enumerable.Repeat(piece, 20_000)));

        Assert.Equal(
            $"{{\"event\":\"e\",\"timestamp\":0,\"v\":{JsonText.Of(text)},\"next\":true}}",
            EventLine.Of(DateTimeOffset.UnixEpoch, "e", peer: null, ("v", text), ("next", true)));
    }

    [Fact]
    public async Task Decorator_of_the_mesh_can_inspect_the_content()
    {
        IPeerPigeonMesh decorator = DispatchProxy.Create<IPeerPigeonMesh, RecordingMesh>();

        await new MessagingCommands(decorator, TimeProvider.System).PublishAsync(
            CommandFields.Read("""{"topic":"sales","content":{"total":5}}"""u8.ToArray(), "line").Read<PublishRequest>(), CancellationToken.None);

        Assert.Equal(5, (int)Assert.IsType<JObject>(((RecordingMesh)decorator).Content)["total"]!);
    }

    [SuppressMessage("Performance", "CA1852", Justification = "The proxy derives from it.")]
    private class RecordingMesh : DispatchProxy
    {
        public object? Content { get; private set; }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Content = args![1];
            return Task.CompletedTask;
        }
    }
}
