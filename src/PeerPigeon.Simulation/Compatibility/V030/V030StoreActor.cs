using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Compatibility.V030;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Overlay.Datagrams;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// Stands in for the storage actor of an older version: it takes floods and answers comparisons as docs/internals/protocol.md describes. It starts no
/// comparison and serves no calls.
/// </summary>
internal sealed class V030StoreActor(MeshContext mesh, NetworkName network, V030Store store) : UntypedActor
{
    private const int MaxBranches = 8, EnoughBytes = 48 * 1024;

    private IActorRef _networks = ActorRefs.Nobody;

    public static StandIn StandInFor(V030Store store) => new(
        (mesh, network) => Props.Create(() => new V030StoreActor(mesh, network, store)),
        store.IsCausal ? ["storage/3", "queue/1"] : ["storage/2", "storage/3", "queue/1"]);

    protected override void PreStart()
    {
        _networks = Context.Parent;
        Self.Tell(new StorageProtocol.RouterStarted());
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StorageProtocol.RouterStarted:
                _networks.Tell(new NetworkProtocol.ToRouter(network, new NetworkRouterProtocol.Serve(Subtypes.Document, Self)), ActorRefs.NoSender);
                break;
            case NetworkRouterProtocol.Heard flood when DocumentMessage.TryRead(flood.Frame.Content, out DocumentMessage? read, out _):
                Take(read);
                break;
            case UnicastReceived received when DocumentMessage.TryRead(received.Content, out DocumentMessage? read, out _):
                Take(read);
                if (Answer(read) is { } answer)
                    Send(received.From, answer with { IsCausal = store.IsCausal, Request = store.IsCausal ? read.Request : null });
                break;
        }
    }

    private void Take(DocumentMessage message)
    {
        foreach (RawJson json in message.Entries.Concat(message.More))
        {
            if (!DocumentEntry.TryRead(json, out DocumentEntry? entry, out _) || entry.Key.Network != network)
                continue;
            entry = store.IsCausal ? entry : entry.With(entry.Signature, causality: null);
            if (store.IsCausal || entry.Time <= mesh.Stamp(Context.System.Scheduler.Now.AddMinutes(5)))
                store.Add(new(entry, mesh.Ports.Verifier.Prove(entry)));
        }
    }

    private DocumentMessage? Answer(DocumentMessage message)
    {
        if (message.Step == DocumentStep.Branches)
        {
            IReadOnlyList<ulong> own = store.Tree.Branches();
            ImmutableArray<int> differing = [.. Enumerable.Range(message.Places[0], HashTree.Width).Select(branch => branch % HashTree.Width)
                .Where(branch => own[branch] != message.Numbers[branch])];
            return new(DocumentStep.Leaves, differing, [.. differing.Take(MaxBranches).SelectMany(store.Tree.LeavesOf)], [])
            {
                IsSettled = store.IsCausal,
            };
        }

        if (message.Step != DocumentStep.Versions)
            return null;
        (ulong Number, ulong Version)[] theirs = [.. message.Numbers.Chunk(2).Select(pair => (pair[0], pair[1]))];
        (ulong Number, ulong Version, DocumentEntry Entry)[] ours = [.. message.Places.SelectMany(store.InLeaf)];
        var bytes = 0;
        return new(
            DocumentStep.Entries, [],
            [.. theirs.Except(ours.Select(row => (row.Number, row.Version))).Select(row => row.Number).Take(DocumentMessage.MaxEntries)],
            [.. ours.Where(row => !theirs.Contains((row.Number, row.Version))).Select(row => row.Entry.Encode())
                .TakeWhile(json => (bytes += json.Utf8.Length) - json.Utf8.Length < EnoughBytes)]);
    }

    private void Send(PeerId to, DocumentMessage message) =>
        _networks.Tell(new NetworkProtocol.ToRouter(network, new Unicast(to, UnicastKind.Document, message.Encode())), ActorRefs.NoSender);
}
