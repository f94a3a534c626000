using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

// Frames that impersonate another peer without its key, or that are mislabelled as encrypted or direct.
internal sealed partial class Adversary
{
    /// <summary>Prefix of a text sent in the name of a peer that has a key. No peer that knows that key may deliver it.</summary>
    public const string Impersonated = "impersonated";

    /// <summary>Prefix of a plaintext broadcast that claims to be encrypted or direct.</summary>
    public const string Mislabelled = "mislabelled";

    private void Impersonate()
    {
        PeerId victim = Victim();
        foreach (Connection neighbour in _peers.Values)
        {
            // The neighbour forwards these over its sealed links, as if it had written them itself.
            PeerId alias = InUpperCase(neighbour.Peer);
            neighbour.Send(WithEmptySignature(Make(Subtypes.DirectMessage, Text(Impersonated), alias, victim, signature: null)));
            if (_random.Next(4) == 0)
                neighbour.Send(Make(Subtypes.DirectMessage, Text(Impersonated), alias, victim, ForgedSignature()).Utf8);
            neighbour.Send(WithEmptySignature(Make(Subtypes.Chat, Text(Impersonated), victim, to: null, signature: null)));
        }

        Flood(Make(Subtypes.Chat, Text(Impersonated), InUpperCase(victim), to: null, signature: null));
        Flood(Make(Subtypes.Encrypted, Text(Mislabelled), Id, to: null, signature: null));
        Flood(Make(Subtypes.Chat, Text(Mislabelled), Id, victim, signature: null));
    }

    /// <summary>The same 20 bytes in upper case, which hubs and legacy peers treat as a different peer.</summary>
    public static PeerId InUpperCase(PeerId id) => PeerId.Parse(id.ToString().ToUpperInvariant());

    private static ReadOnlyMemory<byte> WithEmptySignature(GossipFrame frame)
    {
        var json = (JObject)frame.ToJson().ToToken();
        json["sig"] = new JObject();
        return RawJson.From(json).Utf8;
    }
}
