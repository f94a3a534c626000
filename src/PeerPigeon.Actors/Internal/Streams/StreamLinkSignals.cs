using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Wraps the signals of a stream-only link to distinguish them from those of an ordinary link: <c>{"streamLink":"opener","data":…}</c>.
/// </summary>
/// <remarks>Two peers may each open one to the other, so a signal says which side it comes from.</remarks>
internal static class StreamLinkSignals
{
    private const string Field = "streamLink", Opener = "opener", Acceptor = "acceptor";

    public static bool IsWrapped(RawJson data) => data.TryGetMember(Field, out _);

    public static RawJson Wrap(RawJson data, bool byOpener) =>
        RawJson.From(new JObject { [Field] = byOpener ? Opener : Acceptor, ["data"] = data.ToToken() });

    public static bool TryUnwrap(RawJson wrapped, out RawJson data, out bool byOpener)
    {
        byOpener = wrapped.TryGetMember(Field, out RawJson side) && side.IsText(Opener);
        return wrapped.TryGetMember("data", out data);
    }
}
