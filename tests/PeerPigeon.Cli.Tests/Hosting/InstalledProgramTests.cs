using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Cli.Tests.Hosting;

public sealed class InstalledProgramTests
{
    [Fact]
    public void Program_is_found_only_in_absolute_directories()
    {
        string name = $"tool-{Guid.NewGuid():n}", file = Path.GetFullPath(OperatingSystem.IsWindows() ? $"{name}.exe" : name);
        File.WriteAllText(file, "");
        try
        {
            Assert.Null(InstalledProgram.Find(name, string.Join(Path.PathSeparator, "", ".")));
            Assert.Equal(file, InstalledProgram.Find(name, Environment.CurrentDirectory));
        }
        finally
        {
            File.Delete(file);
        }
    }
}
