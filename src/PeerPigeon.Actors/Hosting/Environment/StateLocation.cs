using System.ComponentModel.DataAnnotations;
using Akka.Event;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Common;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Turns <see cref="MeshOptions.StatePath"/> into an absolute path that does not depend on where the process was started.</summary>
internal static class StateLocation
{
    /// <param name="written">The path in the options.</param>
    /// <param name="services">The host's services; without them, a relative path starts at the current directory.</param>
    /// <returns>The path to use, and the one that is meant. They differ if an earlier location is kept.</returns>
    public static (string? Used, string? Intended) Resolve(string? written, IServiceProvider? services)
    {
        if (written is null || UserPath.ValidateDirectory(written) is not null)
            return (written, written);      // OptionRules reports an invalid path

        string? contentRoot = services?.GetService<IHostEnvironment>()?.ContentRootPath;
        return Find(written, contentRoot, WorkingDirectory.Find());
    }

    /// <summary>Refuses a resolved path from which static files could serve the peer's keys.</summary>
    /// <exception cref="ValidationException">The path is in the host's web root.</exception>
    public static void RequireOutsideWebRoot(string? directory, IServiceProvider? services)
    {
        IWebHostEnvironment? web = services?.GetService<IWebHostEnvironment>();
        if (web is null || !Path.IsPathFullyQualified(directory ?? "") || !IsInWebRoot(directory!, web))
            return;
        throw new ValidationException(
            $"StatePath '{directory}' is in the web root, so static files could serve this peer's private key to anyone; "
            + "move the directory, and replace the key if others could reach the server (docs/operate/state.md)");
    }

    /// <summary>Warns if other users, a build or git can get at the files in a state directory.</summary>
    public static void WarnIfExposed(string directory, ILoggingAdapter log)
    {
        if (PrivateFiles.IsExposed(directory))
            MeshLog.StateExposed.To(log, directory);
        if (!StateExclusion.IsExcludedFromBuild && StateExclusion.FindEnclosingProject(directory) is { } project)
            MeshLog.StateInProject.To(log, directory, project);
        if (StateExclusion.FindMissingGitPatterns(directory) is [_, ..] missing)
            MeshLog.StateInRepository.To(log, directory, string.Join(' ', missing));
    }

    /// <summary>Versions before 0.4.0 resolved the path against the current directory. State that they left there is used in place.</summary>
    internal static (string Used, string Intended) Find(string written, string? contentRoot, string? currentDirectory)
    {
        string intended = FullPath(UserPath.ExpandHome(written), contentRoot ?? currentDirectory);
        string? earlier = currentDirectory is null ? null : FullPath(written, currentDirectory);
        return (earlier is not null && File.Exists(Path.Combine(earlier, "peer.json")) ? earlier : intended, intended);
    }

    private static bool IsInWebRoot(string directory, IWebHostEnvironment web)
    {
        // The path is unset while the default folder does not exist.
        string webRoot = FullPath(string.IsNullOrEmpty(web.WebRootPath) ? "wwwroot" : web.WebRootPath, web.ContentRootPath);
        string relative = Path.GetRelativePath(webRoot, directory);
        return !Path.IsPathRooted(relative) && relative.Split(Path.DirectorySeparatorChar)[0] != "..";
    }

    private static string FullPath(string path, string? root) => Path.GetFullPath(Path.Combine(root ?? "", path));
}
