using System.Collections.Immutable;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab.Managed;

/// <summary>A managed network in the plan. Its members are the peers whose home network it is.</summary>
/// <param name="Admin">The first admin, which issues all invitations.</param>
/// <param name="Policy">The text of its policy; null for none.</param>
/// <param name="Fields">Its object in the lab file, for errors.</param>
internal sealed record LabNetwork(NetworkName Name, LabPeer Admin, string? Policy, LabFileSection Fields)
{
    /// <summary>Reads <c>lab.networks</c>.</summary>
    /// <param name="root">The <c>lab</c> object.</param>
    /// <param name="names">Resolves names to peers.</param>
    /// <param name="peers">All peers.</param>
    public static ImmutableArray<LabNetwork> Read(LabFileSection root, NameResolver names, ImmutableArray<LabPeer> peers, string directory) =>
        [.. root.Objects("networks").Select(network => Read(network.Name, network.Fields, names, peers, directory))];

    private static LabNetwork Read(string text, LabFileSection fields, NameResolver names, ImmutableArray<LabPeer> peers, string directory)
    {
        fields.RejectUnknown("admin", "policy");
        if (!NetworkName.TryParse(text, out NetworkName name, out string? error) || name.IsGlobal)
            throw fields.Fault(error ?? "is public; give the managed network a name of its own");
        if (names.AnyPeers(fields, "admin") is not [not LabPlan.AllPeers and var one])
            throw fields.Fault("admin", "must name one peer, such as office-1; give other admins roles = admin");
        LabPeer admin = peers.First(peer => peer.Name == one);
        return admin.Network == name
            ? new(name, admin, fields.OptionalText("policy") is { } file ? ReadPolicy(fields, file, directory) : null, fields)
            : throw fields.Fault("admin", $"names {one}, whose network is {admin.Network}; give it network = {name}");
    }

    private static string ReadPolicy(LabFileSection fields, string file, string directory)
    {
        try
        {
            return TextFile.Read(Path.Combine(directory, file));
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException or HoconParserException or ArgumentException)
        {
            throw fields.Fault("policy", $"cannot be read: {refused.Message.TrimEnd('.')}; give a JSON file, relative to the lab file");
        }
    }
}
