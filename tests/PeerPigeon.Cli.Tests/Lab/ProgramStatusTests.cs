using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Lab;
using PeerPigeon.Lab.Programs;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class ProgramStatusTests : IDisposable
{
    private static readonly LabPeer Shop = new("shop", NetworkName.Parse("chain"), IsStrict: false, 3, "direct", KeepsState: true);

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-status-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Lab_sets_the_variable_that_the_library_reads() => Assert.Equal(LabStatusFile.Variable, ProgramStatus.Variable);

    [Theory]
    [InlineData("a:north", null, "north")]
    [InlineData("a:north b:chain", null, "chain")]
    [InlineData("a:b b:south", "b", "south")]
    [InlineData("a:north b:south", "north", "north")]
    [InlineData("a:north b:south", null, "shop has the rooms a, b; choose one with room = NAME")]
    [InlineData("a:north b:south", "c", "shop has no room 'c'; it has a, b")]
    public void Mesh_is_selected_by_its_room_or_its_home_network(string meshes, string? room, string expected)
    {
        ProgramStatus status = new(Shop, _directory);
        foreach (string[] mesh in meshes.Split(' ').Select(mesh => mesh.Split(':')))
            Write(status, mesh[0], mesh[1]);

        (ReportedMesh? found, string? fault) = status.Find(room);

        Assert.Equal(expected, found?.Home ?? fault);
        Assert.Equal(meshes.Contains("south", StringComparison.Ordinal) ? "" : "global", status.FindNetwork());
    }

    [Fact]
    public void Files_of_an_earlier_run_old_files_and_malformed_files_are_ignored()
    {
        Write(new(Shop, _directory), "earlier", "chain");
        ProgramStatus status = new(Shop, _directory);
        File.SetLastWriteTimeUtc(Write(status, "old", "chain"), DateTime.UtcNow.AddMinutes(-1));
        File.WriteAllText(Path.Combine(status.Location, "broken.json"), "{ \"peerId\": ");

        Assert.StartsWith("shop reports no mesh; ", status.Find(room: null).Fault, StringComparison.Ordinal);
    }

    [Fact]
    public void File_of_a_program_that_has_lost_its_lock_is_ignored_at_once()
    {
        ProgramStatus status = new(Shop, _directory);
        using (File.Open($"{Write(status, "a", "chain")}.lock", FileMode.Create, FileAccess.Write, FileShare.None))
            Assert.NotNull(status.Find(room: null).Mesh);

        Assert.StartsWith("shop reports no mesh; ", status.Find(room: null).Fault, StringComparison.Ordinal);
    }

    private static string Write(ProgramStatus status, string room, string home)
    {
        string file = Path.Combine(status.Location, $"{room}.json");
        File.WriteAllText(
            file, $$"""{ "peerId": "1", "room": "{{room}}", "networkName": "global", "originalNetworkName": "{{home}}", "links": [] }""");
        return file;
    }
}
