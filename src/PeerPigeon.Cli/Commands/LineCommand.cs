using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Commands;

/// <summary>A command of JSON Lines, with the fields that it reads.</summary>
internal sealed record LineCommand(string Name, string[] Fields, Func<LineCall, ValueTask<JToken>> Run)
{
    /// <summary>Its fields, after those that every line may have.</summary>
    public string[] KnownFields { get; } = ["id", "cmd", .. Fields];
}

/// <summary>One command that runs, and what it may use.</summary>
internal sealed record LineCall(
    MeshCommands Mesh, MeshEventLines Events, DocumentWatches Documents, TopicCommands Topics, DurableReceipts Receipts, CommandFields Fields,
    LargeDocumentLease Lease, CancellationToken Stop)
{
    public IMeshStorage Storage => DocumentFields.Bucket(Mesh.Storage, Fields);
}
