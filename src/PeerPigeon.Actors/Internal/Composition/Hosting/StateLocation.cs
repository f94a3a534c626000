using Akka.Event;
using Akka.Hosting;
using PeerPigeon.Actors.Internal.Base.State;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Internal.Composition.Hosting;

/// <summary>Turns <see cref="MeshOptions.StatePath"/> into an absolute path that does not depend on where the process was started.</summary>
internal static class StateLocation
{
    /// <param name="options">The options, whose path is replaced.</param>
    /// <param name="contentRoot">The host's content root; if null, the current directory.</param>
    /// <param name="akka">Logs a warning at the start if an earlier location is kept.</param>
    public static void Resolve(MeshOptions options, string? contentRoot, AkkaConfigurationBuilder akka)
    {
        if (options.StatePath is not { } written || UserPath.ValidateDirectory(written) is not null)
            return;      // MeshOptions.Validate reports an invalid path
        (string used, string intended) = Find(written, contentRoot, WorkingDirectory.Find());
        options.StatePath = used;
        if (used != intended)
            akka.WithActors((system, _) => MeshLog.StateKeptInPlace.To(Logging.GetLogger(system, typeof(MeshHost)), used, intended));
    }

    /// <summary>Warns if other users, a build or git can get at the files in a state directory.</summary>
    public static void WarnIfExposed(string directory, ILoggingAdapter log)
    {
        if (PrivateFiles.IsExposed(directory))
            MeshLog.StateExposed.To(log, directory);
        if (!StateExclusion.IsExcludedFromBuild && StateExclusion.FindEnclosingProject(directory) is { } project)
            MeshLog.StateInProject.To(log, directory, project);
        if (StateExclusion.IsExposedToGit(directory))
            MeshLog.StateInRepository.To(log, directory);
    }

    /// <summary>Versions before 0.4.0 resolved the path against the current directory. A key that they left there keeps the peer's id.</summary>
    internal static (string Used, string Intended) Find(string written, string? contentRoot, string? currentDirectory)
    {
        string intended = FullPath(UserPath.ExpandHome(written), contentRoot ?? currentDirectory);
        string? earlier = currentDirectory is null ? null : FullPath(written, currentDirectory);
        return (earlier is not null && File.Exists(Path.Combine(earlier, "peer.json")) ? earlier : intended, intended);
    }

    private static string FullPath(string path, string? root) => Path.GetFullPath(Path.Combine(root ?? "", path));
}
