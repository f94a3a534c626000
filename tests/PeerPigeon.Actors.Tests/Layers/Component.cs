namespace PeerPigeon.Actors.Tests;

/// <summary>The layers of <c>PeerPigeon.Actors</c>, from the lowest to the highest.</summary>
internal enum Layer
{
    Base,
    Overlay,
    Transport,
    Features,
    Composition,
}

/// <summary>The layer of a source file and, in <see cref="Layer.Features"/>, its feature.</summary>
internal sealed record Component(Layer Layer, string? Feature = null)
{
    // The folders of Api, Compatibility and Migrations are not layers, so their files are assigned by path. The longest matching prefix decides.
    private static readonly Dictionary<Component, string[]> Prefixes = new()
    {
        [new(Layer.Base)] = ["Api/", "Api/MeshRoster.Types", "Migrations/StoredValues"],
        [new(Layer.Overlay)] = ["Compatibility/Legacy/"],
        [new(Layer.Transport)] = ["Api/Messaging/ServiceStream"],
        [new(Layer.Features, "Dht")] =
        [
            "Compatibility/Legacy/AdoptedRecords", "Compatibility/Legacy/LegacyQueries", "Compatibility/Legacy/LegacyRecordProtocol",
            "Compatibility/Legacy/LegacyRequests",
        ],
        [new(Layer.Features, "Documents")] = ["Compatibility/Legacy/LegacyDocument", "Migrations/Compatibility"],
        [new(Layer.Features, "Durable")] = ["Migrations/"],
        [new(Layer.Features, "Files")] = ["Compatibility/Legacy/LegacyStreamSender"],
        [new(Layer.Features, "Messaging")] = ["Api/Messaging/TopicMessage"],
        [new(Layer.Composition)] =
        [
            "Api/Hosting/", "Api/PubSub/", "Api/IMeshDht", "Api/IMeshStorage", "Api/IPeerPigeonMesh", "Api/Messaging/IPeerPigeonMesh",
            "Api/MeshNewcomers", "Api/MeshRoster", "Api/SharedValues",
        ],
    };

    /// <param name="path">Relative to the project, with forward slashes.</param>
    public static Component Of(string path) => path.Split('/') switch
    {
        ["Internal", nameof(Layer.Features), string feature, ..] => new(Layer.Features, feature),
        ["Internal", string layer, ..] => new(Enum.Parse<Layer>(layer)),
        _ => AssignedTo(path).FirstOrDefault() ?? throw new InvalidOperationException($"{path} has no layer; add it to {nameof(Prefixes)}"),
    };

    private static IEnumerable<Component> AssignedTo(string path) =>
        from component in Prefixes
        from prefix in component.Value
        where path.StartsWith(prefix, StringComparison.Ordinal)
        orderby prefix.Length descending
        select component.Key;
}
