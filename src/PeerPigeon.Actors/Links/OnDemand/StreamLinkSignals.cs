using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>
/// Wraps the signals of an on-demand link to distinguish them from those of an ordinary link: <c>{"streamLink":"opener","data":…}</c>.
/// </summary>
/// <remarks>Two peers may have several such links, so a signal names the purpose of its link.</remarks>
internal static class StreamLinkSignals
{
    private const string Field = "streamLink", Opener = "opener", Acceptor = "acceptor", Sessions = "sessions";

    public static bool IsWrapped(RawJson data) => data.TryGetMember(Field, out _);

    public static RawJson Wrap(RawJson data, LinkUse use) => RawJson.From(new JObject
    {
        [Field] = use switch { LinkUse.OutgoingStreams => Opener, LinkUse.IncomingStreams => Acceptor, _ => Sessions },
        ["data"] = data.ToToken(),
    });

    /// <summary>Reads a signal, and what its receiver uses the link for.</summary>
    public static bool TryUnwrap(RawJson wrapped, out RawJson data, out LinkUse use)
    {
        _ = wrapped.TryGetMember(Field, out RawJson side);
        use = side.IsText(Sessions) ? LinkUse.Sessions : side.IsText(Opener) ? LinkUse.IncomingStreams : LinkUse.OutgoingStreams;
        return wrapped.TryGetMember("data", out data);
    }
}
