namespace PeerPigeon.Actors.Tests;

/// <summary>The layers of <c>PeerPigeon.Actors</c>, from the lowest to the highest.</summary>
internal enum Layer
{
    Contracts,
    Overlay,
    Sessions,
    Features,
    Composition,
}

/// <summary>The layer of a source file and, in <see cref="Layer.Features"/>, its feature.</summary>
internal sealed record Component(Layer Layer, string? Feature = null)
{
    // These actors connect their part to others, and the formats of legacy peers and earlier releases belong to several parts.
    private static readonly Dictionary<Component, string[]> Exceptions = new()
    {
        [new(Layer.Contracts)] = ["Migrations/StoredValues"],
        [new(Layer.Features, "Records")] =
            ["Legacy/AdoptedRecords", "Legacy/LegacyQueries", "Legacy/LegacyRecordProtocol", "Legacy/LegacyRequests"],
        [new(Layer.Features, "Documents")] = ["Legacy/LegacyDocument", "Migrations/Compatibility"],
        [new(Layer.Features, "Files")] = ["Legacy/LegacyStreamSender"],
        [new(Layer.Composition)] =
        [
            "Networks/NetworkActor.cs", "Networks/NetworksActor", "Messaging/MessagingActor", "Messaging/NetworkMessaging", "Durable/DurableActor.cs",
            "Documents/StorageActor", "Files/StreamsActor",
        ],
    };

    /// <param name="path">Relative to the project, with forward slashes.</param>
    public static Component Of(string path) => FindException(path) ?? path.Split('/') switch
    {
        ["Common", ..] or [_, "Api", _] => new(Layer.Contracts),
        [.., string file] when file.EndsWith("Settings.cs", StringComparison.Ordinal) => new(Layer.Contracts),
        [_, "Calls", _] or ["Bridges" or "Hosting" or "Mesh" or "Ports" or "PubSub" or "Rooms" or "Telemetry", ..] => new(Layer.Composition),
        ["Fallback" or "Legacy" or "Links" or "Managed" or "Members" or "Networks" or "Routing" or "Signaling", ..] => new(Layer.Overlay),
        ["Sessions", ..] => new(Layer.Sessions),
        [("Documents" or "Durable" or "Files" or "Messaging" or "Records") and string feature, ..] => new(Layer.Features, feature),
        ["Migrations", ..] => new(Layer.Features, "Durable"),
        _ => throw new InvalidOperationException($"{path} has no layer; add its folder to {nameof(Component)}"),
    };

    private static Component? FindException(string path) =>
        Exceptions.FirstOrDefault(component => component.Value.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal))).Key;
}
