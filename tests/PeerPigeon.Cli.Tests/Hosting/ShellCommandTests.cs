using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Cli.Tests.Hosting;

public sealed class ShellCommandTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("pigeon-words-").FullName;

    public ShellCommandTests()
    {
        foreach (string file in (string[])["tools/pigeon", "my build/pigeon", "sdk/dotnet", "app/pigeon.dll"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(At(file))!);
            File.WriteAllText(At(file), "");
        }

        Directory.CreateDirectory(At("bin"));
        File.CreateSymbolicLink(At("bin/pigeon"), At("tools/pigeon"));
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [UnixTheory("symbolic links and the quoting of sh")]
    [InlineData("tools/pigeon", "tools", "pigeon")]
    [InlineData("tools/pigeon", "bin", "pigeon")]
    [InlineData("tools/pigeon", "my build:tools", "tools/pigeon")]
    [InlineData("tools/pigeon", "", "tools/pigeon")]
    [InlineData("my build/pigeon", "tools", "'my build/pigeon'")]
    [InlineData("sdk/dotnet", "sdk", "dotnet app/pigeon.dll")]
    [InlineData("sdk/dotnet", "", "sdk/dotnet app/pigeon.dll")]
    public void Program_command_works_from_the_working_directory(string process, string searched, string words) =>
        Assert.Equal(words, ShellCommand.Of(At(process), At("app/pigeon.dll"), _root, string.Join(':', searched.Split(':').Select(At))));

    [UnixFact("symbolic links and the quoting of sh")]
    public void Program_path_is_relative_inside_the_working_directory_and_absolute_elsewhere()
    {
        Assert.Equal("./pigeon", ShellCommand.Of(At("tools/pigeon"), "", At("tools"), null));
        Assert.Equal(At("tools/pigeon"), ShellCommand.Of(At("tools/pigeon"), "", At("bin"), null));
    }

    [UnixTheory("symbolic links and the quoting of sh")]
    [InlineData("ws://127.0.0.1:3000", "ws://127.0.0.1:3000")]
    [InlineData("ws://[::1]:3000", "'ws://[::1]:3000'")]
    [InlineData("it's", @"'it'\''s'")]
    public void Arguments_with_shell_metacharacters_are_quoted(string argument, string typed) =>
        Assert.Equal(typed, ShellCommand.Quoted(argument));

    private string At(string path) => Path.Combine(_root, path);
}
