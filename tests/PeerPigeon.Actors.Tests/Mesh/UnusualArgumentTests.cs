using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Every call with unusual arguments completes in time or is refused with a reason, and the next valid call works.</summary>
[Trait("Category", Fuzz.Category)]
public sealed class UnusualArgumentTests : IDisposable
{
    private static readonly int[] Limits = [
        NetworkName.MaxLength, DhtKey.MaxNameLength, 65_536, ProtocolLimits.Default.MaxFrameBytes - GossipFrame.MaxWayBytes,
        ProtocolLimits.Default.MaxFrameBytes];

    private readonly TestWorld _world = new(Seeds.Of(11));
    private readonly TestPeer _one;
    private readonly TestPeer _other;
    private readonly List<string> _heard = [];

    public UnusualArgumentTests()
    {
        _one = _world.AddPeer("team");
        _other = _world.AddPeer("team");
        _world.WaitUntil(() => _one.Mesh.GetPeers().Count == 1);
        _other.Mesh.MessageReceived += (_, message) => _heard.Add($"{message.Content}");
    }

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Any_value_is_sent_or_stored_or_refused()
    {
        Random random = new(20_261_221);
        string[] texts = [
            .. Oddities.Values(), .. Oddities.Depths.Select(depth => Oddities.Nested(depth, objects: false)),
            .. Enumerable.Range(0, Fuzz.Rounds(60)).Select(_ => Oddities.Any(random))];
        foreach (string text in texts)
        {
            JToken value = text.StartsWith("[[[[", StringComparison.Ordinal)
                ? new JRaw(text)
                : RawJson.TryParse(System.Text.Encoding.UTF8.GetBytes(text), ProtocolLimits.Default, out RawJson json, out _)
                ? json.ToToken()
                : text;
            Answers(mesh => mesh.SendDirectMessageAsync(_other.Id, value));
            Answers(mesh => mesh.Dht.PutAsync("key", value));
        }

        GoesOn();
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Any_text_is_accepted_or_refused_as_a_message_or_key_or_name()
    {
        string[] texts =
        [
            .. Oddities.Values().Select(text => JToken.Parse(text)).Where(value => value.Type == JTokenType.String).Select(value => (string)value!),
            .. Limits.SelectMany(limit => (int[])[limit - 1000, limit - 1, limit, limit + 1])
            .Where(length => length > 0)
            .SelectMany(length => (string[])[new('x', length), new('\ud800', length), new('\u0001', length / 6)]),
        ];
        foreach (string text in texts)
        {
            Answers(mesh => mesh.SendMessageAsync(text));
            Answers(mesh => mesh.Dht.GetAsync(text));
            Answers(mesh => mesh.Dht.PutAsync(text, 1));
            Answers(mesh => mesh.Dht.DeleteAsync(text));
            Answers(async mesh => await (await mesh.Dht.SubscribeAsync(text, static _ => { })).DisposeAsync());
            // Refused while connected, whatever the name.
            Assert.IsAssignableFrom<MeshException>(Record.Exception(() => _one.Mesh.SetNetworkName(text)));
        }

        GoesOn();
    }

    [Fact]
    public void Any_number_of_bytes_is_sent_or_refused()
    {
        foreach (int length in (int[])[0, 1, .. Limits.SelectMany(limit => (int[])[limit - 1, limit, limit + 1]), 1_000_000])
        {
            Answers(mesh => mesh.SendBinaryAsync(_other.Id, new byte[length]), $"binary {length}");
            Answers(mesh => mesh.SendStreamAsync(_other.Id, new MemoryStream(new byte[length]), new()
            {
                ChunkSize = length, FileName = "\u0000/../x", TotalSize = length - 1
            }), $"stream {length}");
        }

        foreach (PeerId nobody in (PeerId[])[default, _one.Id, VirtualActors.Peer(9)])
        {
            Answers(mesh => mesh.SendDirectMessageAsync(nobody, "hello"));
            Answers(mesh => mesh.SendBinaryAsync(nobody, new byte[1]));
            Answers(mesh => mesh.SendStreamAsync(nobody, new MemoryStream([1])));
        }

        GoesOn();
    }

    private void Answers(Func<IPeerPigeonMesh, Task> call, [System.Runtime.CompilerServices.CallerArgumentExpression(nameof(call))] string what = "")
    {
        Exception? refused = Record.Exception(() => _world.Run(() => call(_one.Mesh), TimeSpan.FromMinutes(3)));
        if (refused is TimeoutException) throw new InvalidOperationException(what);
        Assert.True(refused is null or MeshException or ArgumentException, $"{refused}");
    }

    private void GoesOn()
    {
        _heard.Clear();
        _world.Run(() => _one.Mesh.SendMessageAsync("still here"));
        _world.WaitUntil(() => _heard.Contains("still here"));
        Assert.Single(_one.Mesh.GetPeers());
    }
}
