using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>
/// Every example of docs/internals/protocol.md reaches a mesh with one field at any depth damaged, and signed again so that it gets past the router.
/// </summary>
[Trait("Category", Fuzz.Category)]
[Trait("Tier", "Commit")]
public sealed class ProtocolFuzzTests
{
    private const string Receiver = "dc0ce633dbcc913dafafa4b89ac44d8ce683fdfc";
    private const string Placeholder = "damaged here";

    [Fact]
    public void No_damaged_message_makes_an_actor_throw()
    {
        using EcdsaPeerKey key = KeyOfExamples();
        Random random = new(47);
        var sent = 0;
        foreach ((_, string text) in ProtocolPage.Examples)
        {
            using MeshBench bench = new("scoring.enabled = off");
            List<string> errors = bench.Actors.Errors();
            bench.Mesh.SetAllowGlobalFallback(false);
            bench.Connect();
            FakeLink link = bench.LinkWith(key.Id, isSealed: true);
            JObject example = Adapt(text, bench.Actors.Self);
            foreach (string json in Damage(example, random))
            {
                if (link.Closed is not null && example.Value<string>("type") is null or "gossip" or "pigeon")
                {
                    // A peer whose hello has lost its level is refused for 30 s.
                    bench.Actors.Time.Advance(TimeSpan.FromSeconds(31));
                    link = bench.LinkWith(key.Id, isSealed: true);
                }

                Deliver(bench, link, key, example, json, string.Create(CultureInfo.InvariantCulture, $"fuzz {++sent}"));
                bench.Actors.Time.Advance(TimeSpan.FromMilliseconds(20));
                Assert.True(errors.Count == 0, $"{json[..Math.Min(json.Length, 2000)]}\n{errors.FirstOrDefault()}");
            }
        }

        Assert.InRange(sent, 2000, int.MaxValue);
    }

    private static EcdsaPeerKey KeyOfExamples()
    {
        using var one = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = [.. new byte[31], 1] });
        return EcdsaPeerKey.Import(one.ExportPkcs8PrivateKey());
    }

    private static JObject Adapt(string json, PeerId receiver) => JObject.Parse(json
        .Replace(Receiver, receiver.ToString(), StringComparison.Ordinal)
        .Replace("gaming", "team", StringComparison.Ordinal).Replace("family", "team", StringComparison.Ordinal));

    private static IEnumerable<string> Damage(JObject example, Random random)
    {
        string[] oddities = [.. Oddities.Values()];
        for (var index = 0; index < Fields(example).Count(); index++)
        {
            var copy = (JObject)example.DeepClone();
            JToken field = Fields(copy).ElementAt(index);
            field.Replace(Placeholder);
            string template = copy.ToString(Formatting.None);
            for (var round = 0; round < Fuzz.Rounds(6); round++)
            {
                string value = field is JValue { Value: string text } && round % 2 == 0 ? JsonConvert.ToString(Flip(text, random))
                    : round % 3 == 0 ? Oddities.Any(random)
                    : oddities[random.Next(oddities.Length)];
                yield return template.Replace($"\"{Placeholder}\"", value, StringComparison.Ordinal);
            }
        }
    }

    private static IEnumerable<JToken> Fields(JObject json) => json.Descendants().Where(token => token is not JProperty);

    // A key with one bit changed keeps its form, but names another curve or a point that is on none.
    private static string Flip(string text, Random random)
    {
        if (text.Length < 16 || !Base64Url.IsValid(text))
            return text[..random.Next(text.Length + 1)];
        byte[] bytes = Base64Url.DecodeFromChars(text);
        bytes[random.Next(random.Next(2) == 0 ? Math.Min(bytes.Length, 27) : bytes.Length)] ^= (byte)(1 << random.Next(8));
        return Base64Url.EncodeToString(bytes);
    }

    private static void Deliver(MeshBench bench, FakeLink link, EcdsaPeerKey key, JObject example, string json, string id)
    {
        switch ((string?)example["type"])
        {
            case null when RawJson.TryParse(Encoding.UTF8.GetBytes(json), ProtocolLimits.Default, out RawJson content, out _):
                bench.Deliver(link, Frames.Signed(key, Subtypes.Dht, content, bench.Actors.Self, id));
                RawJson entries = example.ContainsKey("writer") ? Entries(json) : content;
                bench.Deliver(link, Frames.Signed(key, Subtypes.Document, entries, to: null, $"{id} document"));
                break;
            case "gossip":
                bench.Deliver(link, json.Replace((string)example["id"]!, FrameId.FromText(id).ToString(), StringComparison.Ordinal));
                if (DataFrameCodec.TryDecode(Encoding.UTF8.GetBytes(json), ProtocolLimits.Default, out DataFrame? read, out _)
                    && read.Gossip is { Subtype.Length: > 0 } frame)
                    bench.Deliver(link, Frames.Signed(key, frame.Subtype, frame.Content, frame.To, $"{id} signed", message: frame.Message));
                break;
            case "pigeon":
                bench.Deliver(link, json);
                break;
            case not null:
                bench.DeliverFromHub($$"""{"fromPeerId":"{{key.Id}}",{{json[1..]}}""");
                bench.DeliverFromHub(json);
                break;
        }
    }

    private static RawJson Entries(string entry) =>
        RawJson.TryParse(Encoding.UTF8.GetBytes($$"""{"step":"entries","entries":[{{entry}}]}"""), ProtocolLimits.Default, out RawJson json, out _)
            ? json
            : RawJson.FromString("too deep");
}
