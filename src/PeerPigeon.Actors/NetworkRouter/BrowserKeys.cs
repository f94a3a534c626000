using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>
/// Exchanges keys with legacy peers, so that <c>sendEncryptedMessage</c> works between a tab and this peer. They do so with neighbours alone.
/// </summary>
/// <param name="mesh">Has the keys of this peer.</param>
/// <param name="legacyKeys">The keys of the legacy peers.</param>
/// <param name="frames">Makes the answer.</param>
/// <param name="neighbours">Who is answered.</param>
/// <param name="clock">The time.</param>
internal sealed class BrowserKeys(MeshContext mesh, RecipientKeys legacyKeys, OwnFrames frames, Neighbours neighbours, IActorClock clock)
{
    // Each message costs up to three operations on the curve, and whoever sends it need not be known.
    private const int OpenedPerSecond = 200;

    private readonly RateLimit _opened = new(OpenedPerSecond, OpenedPerSecond);
    private readonly BrowserCipher? _cipher = mesh.Ports.Cipher is { } keys ? new(keys, mesh.Ports.NewRandom()) : null;

    /// <summary>Whether frames of this kind bring keys.</summary>
    public static bool Carries(string subtype) => subtype is Subtypes.KeyExchange or Subtypes.KeyExchangeResponse;

    /// <summary>Somebody tells its key.</summary>
    public void Take(GossipFrame frame, PeerId via)
    {
        if (_cipher is null || frame.From != via || neighbours.Find(via) is not { IsNative: false } tab
            || !frame.Content.TryGetMember("publicKey", out RawJson pair) || !pair.TryGetMember("epub", out RawJson value)
            || !value.TryGetString(out string? key) || !BrowserCipher.IsKey(key))
            return;
        legacyKeys.Learn(via, key);
        if (frame.Subtype == Subtypes.KeyExchange && tab.KeyAnswers.TryTake(clock.Now))
            tab.Send(new(frames.Make(Subtypes.KeyExchangeResponse, Answer(_cipher), to: via).Utf8));
    }

    /// <summary>Whether the peer is a legacy neighbour that has told a key.</summary>
    public bool HasKey(PeerId peer) => neighbours.Find(peer) is { IsNative: false } && legacyKeys.Find(peer) is not null;

    /// <summary>The content as the legacy peer can read it, and nobody who relays it.</summary>
    /// <returns>Null: it has told no key, or may yet turn out to be a native peer, whose key this is not.</returns>
    public RawJson? Seal(PeerId to, RawJson content) =>
        HasKey(to) && neighbours.Find(to)!.IsGreeted(clock.Now) && legacyKeys.Use(to) is { } key
        ? _cipher?.Seal(key, content, BrowserCipher.SigningKeyOf(mesh.Ports.Key!), mesh.Stamp(clock.Now))
        : null;

    /// <summary>Opens what a legacy peer encrypted for us.</summary>
    public bool TryOpen(RawJson content, out RawJson opened)
    {
        opened = default;
        return _cipher is not null && content.TryGetMember("encrypted", out _) && _opened.TryTake(clock.Now) && _cipher.TryOpen(content, out opened);
    }

    private RawJson Answer(BrowserCipher cipher) => RawJson.From(new JObject
    {
        ["type"] = Subtypes.KeyExchangeResponse,
        ["publicKey"] = new JObject
        {
            ["pub"] = BrowserCipher.SigningKeyOf(mesh.Ports.Key!), ["epub"] = cipher.PublicKeyAt(clock.Now),
        },
        ["timestamp"] = mesh.Stamp(clock.Now),
    });
}
