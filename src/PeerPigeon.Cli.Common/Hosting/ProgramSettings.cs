using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Cli.Hosting;

/// <summary>The settings that <c>pigeon</c> understands: those of a mesh and those of a hub.</summary>
internal static class ProgramSettings
{
    public static readonly KnownSettings Known = new(MeshSettings.Reference.WithFallback(HubConfig.Reference));
}
