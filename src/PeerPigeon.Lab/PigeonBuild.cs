using System.Reflection;

namespace PeerPigeon.Lab;

/// <summary>Another build of <c>pigeon</c> that a <c>start</c> step runs, for mixed-version labs.</summary>
/// <param name="Path">Its <c>pigeon.dll</c> or its executable.</param>
/// <param name="Version">Its version, or the file name of a single-file executable.</param>
internal sealed record PigeonBuild(string Path, string Version)
{
    public static PigeonBuild? Read(LabFileSection fields, string name)
    {
        if (fields.OptionalText(name) is not { } path)
            return null;
        string full = System.IO.Path.GetFullPath(path);
        try
        {
            return !File.Exists(full) ? throw fields.Fault(name, $"'{path}' is not a file; specify the pigeon.dll or the executable of another build")
                : new(full, path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase)
                    ? AssemblyName.GetAssemblyName(full).Version!.ToString(3)
                    : System.IO.Path.GetFileName(full));
        }
        catch (Exception refused) when (refused is BadImageFormatException or IOException)
        {
            throw fields.Fault(name, $"'{path}' is not a build of pigeon: {refused.Message}");
        }
    }
}
