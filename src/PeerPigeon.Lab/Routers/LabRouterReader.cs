using System.Collections.Immutable;

namespace PeerPigeon.Lab.Routers;

/// <summary>Reads the routers of a lab file. A router may name an uplink that is described further down.</summary>
internal sealed class LabRouterReader
{
    /// <summary>The values of <c>kind</c>.</summary>
    public static readonly ImmutableArray<(string Name, RouterKind Value)> Kinds =
    [
        ("public", RouterKind.Public), ("home", RouterKind.Home), ("symmetric", RouterKind.Symmetric), ("office", RouterKind.Office),
        ("container", RouterKind.Container),
    ];

    private static readonly ImmutableArray<(string Name, IpFamilies Value)> Families =
        [("4", IpFamilies.IPv4), ("6", IpFamilies.IPv6), ("both", IpFamilies.Both)];

    private static readonly ImmutableArray<(string Name, DroppedPackets Value)> Drops =
        [("large-udp", DroppedPackets.Large), ("dtls", DroppedPackets.Dtls)];

    private readonly List<(string Name, LabFileSection Fields)> _described;

    private LabRouterReader(LabFileSection root) => _described = [.. root.Objects("routers")];

    public static ImmutableArray<LabRouter> Read(LabFileSection root)
    {
        LabRouterReader reader = new(root);
        if (reader._described.Count > LabRouter.Max)
            throw root.Fault("routers", $"defines {reader._described.Count} routers; there must be at most {LabRouter.Max}");
        return [.. reader._described.Select(router => reader.Read(router.Name, nested: []))];
    }

    /// <summary>The router that the field <paramref name="name"/> names.</summary>
    public static LabRouter Named(LabFileSection fields, string name, ImmutableArray<LabRouter> routers) => routers.IsEmpty
        ? throw fields.Fault(name, "needs routers; describe them in lab.routers")
        : fields.Choice(name, [.. routers.Select(router => (router.Name, router))]);

    // nested: the routers whose chain of uplinks led to this one.
    private LabRouter Read(string name, ImmutableList<string> nested)
    {
        int index = _described.FindIndex(router => router.Name == name);
        LabFileSection fields = _described[index].Fields;
        NameResolver.CheckSpelling(name, fields);
        fields.RejectUnknown("kind", "ip", "behind", "drops");
        RouterKind kind = fields.Choice("kind", Kinds);
        IpFamilies families = fields.Has("ip") ? fields.Choice("ip", Families) : IpFamilies.IPv4;
        DroppedPackets drops = fields.Has("drops") ? fields.Choice("drops", Drops) : DroppedPackets.None;
        if (!fields.Has("behind"))
            return new(index + 1, name, kind, families, LabRouter.Backbone) { Drops = drops };

        string behind = fields.Choice("behind", [.. _described.Select(router => (router.Name, router.Name))]);
        ImmutableList<string> chain = nested.Add(name);
        if (chain.Contains(behind))
            throw fields.Fault("behind", $"'{behind}' makes a loop: {string.Join(" behind ", chain.Add(behind))}; remove one 'behind'");
        if (kind == RouterKind.Public)
            throw fields.Fault("behind", $"'{behind}' is not possible for a public router; remove 'behind', or choose another kind");
        LabRouter router = new(index + 1, name, kind, families, Read(behind, chain)) { Drops = drops };
        return router.Uplink!.Has(families) ? router : throw fields.Fault(
            "behind", $"'{behind}' has {router.Uplink.FamilyNames}, and {name} has {router.FamilyNames}; set ip = both for {behind}");
    }
}
