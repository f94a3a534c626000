using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Legacy;

/// <summary>
/// Exchanges keys with legacy peers, and encrypts and decrypts in their format, so that their <c>sendEncryptedMessage</c> works with this peer.
/// Legacy peers exchange keys only with neighbours.
/// </summary>
/// <param name="mesh">Has the keys of this peer.</param>
/// <param name="legacyKeys">The keys of the legacy peers.</param>
/// <param name="frames">Creates the key exchange response.</param>
/// <param name="neighbours">The router's open links.</param>
internal sealed class LegacyEncryption(
    MeshContext mesh, RecipientKeys legacyKeys, OwnFrames frames, Neighbours neighbours, IActorClock clock)
{
    // Each message costs up to three elliptic-curve operations, and its sender may be unknown.
    private const int OpenedPerSecond = 200;
    private const int MaxEarlyBytes = 4096;

    private readonly TwoGenerationDictionary<PeerIdentity, GossipFrame?> _early = new(32);
    private readonly RateLimit _opened = new(OpenedPerSecond, OpenedPerSecond);
    private readonly BrowserCipher? _cipher = mesh.Ports.Cipher is { } keys ? new(keys, mesh.Ports.NewRandom()) : null;

    /// <summary>Whether frames of this subtype belong to the key exchange.</summary>
    public static bool Carries(string subtype) => subtype is Subtypes.KeyExchange or Subtypes.KeyExchangeResponse;

    /// <summary>Stores the key that a legacy neighbour sent, and responds with the local key if it was a request.</summary>
    public void OnKeyExchange(GossipFrame frame, PeerId via)
    {
        if (frame.From == via && !neighbours.Contains(via) && frame.Utf8.Length <= MaxEarlyBytes)
            _early.Set(via, frame);
        if (_cipher is null || frame.From != via || neighbours.Find(via) is not { IsNative: false } legacy)
            return;
        if (!frame.Content.TryGetMember("publicKey", out RawJson pair) || !pair.TryGetMember("epub", out RawJson value))
            return;
        if (!value.TryGetString(out string? key) || !BrowserCipher.IsKey(key))
            return;

        legacyKeys.Learn(via, key);
        if (frame.Subtype == Subtypes.KeyExchange && legacy.KeyAnswers.TryTake(clock.Now))
            legacy.Send(new RemotePeerProtocol.SendFrame(frames.Make(Subtypes.KeyExchangeResponse, CreateResponse(_cipher), to: via).Utf8));
    }

    /// <summary>A legacy peer sends its key once, as soon as the link is open, so that frame can reach the router before the link does.</summary>
    public void OnAttached(PeerId neighbour)
    {
        if (!_early.TryGetValue(neighbour, out GossipFrame? frame) || frame is null)
            return;
        _early.Set(neighbour, null);
        OnKeyExchange(frame, neighbour);
    }

    /// <summary>Whether the peer is a legacy neighbour that has sent its key.</summary>
    public bool HasKey(PeerId peer) => neighbours.Find(peer) is { IsNative: false } && legacyKeys.Find(peer) is not null;

    /// <summary>Encrypts content for a legacy peer.</summary>
    /// <returns>Null if the peer has sent no key, or may still identify itself as a native peer, for which this key would be wrong.</returns>
    public RawJson? Seal(PeerId to, RawJson content) =>
        HasKey(to) && neighbours.Find(to)!.IsKindKnown(clock.Now) && legacyKeys.Use(to) is { } key
        ? _cipher?.Seal(key, content, BrowserCipher.SigningKeyOf(mesh.Ports.Key!), clock.UnixTime)
        : null;

    /// <summary>Decrypts content that a legacy peer encrypted for this peer.</summary>
    public bool TryOpen(RawJson content, out RawJson opened)
    {
        opened = default;
        if (_cipher is null || !content.TryGetMember("encrypted", out _))
            return false;

        return _opened.TryTake(clock.Now) && _cipher.TryOpen(content, out opened);
    }

    private RawJson CreateResponse(BrowserCipher cipher) => RawJson.From(new JObject
    {
        ["type"] = Subtypes.KeyExchangeResponse,
        ["publicKey"] = new JObject
        {
            ["pub"] = BrowserCipher.SigningKeyOf(mesh.Ports.Key!), ["epub"] = cipher.PublicKeyAt(clock.UtcNow),
        },
        ["timestamp"] = clock.UnixTime,
    });
}
