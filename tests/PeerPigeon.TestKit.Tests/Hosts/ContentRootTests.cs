using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.TestKit.Program;

namespace PeerPigeon.TestKit.Tests;

public sealed class ContentRootTests : ClinicWorld
{
    [Fact, Trait("Category", "Long")]
    public async Task Program_starts_in_the_folder_of_its_project()
    {
        await Office.StartAsync<Journal>();

        string root = Office.Services.GetRequiredService<IHostEnvironment>().ContentRootPath;
        Assert.True(File.Exists(Path.Combine(root, "PeerPigeon.TestKit.Program.csproj")), root);
    }

    [Theory]
    [InlineData("All.sln", """Project("{1}") = "Office", "apps\head\Office.csproj", "{2}" """, "apps/head")]
    [InlineData("All.slnx", """<Solution><Project Path="apps/head/Office.csproj" /></Solution>""", "apps/head")]
    [InlineData("README.md", "", "Office")]
    [InlineData("README.md", "", "src/Office")]
    public void Project_is_found_without_a_manifest(string file, string content, string folder)
    {
        string project = Directory.CreateDirectory(Path.Combine(World.Directory, folder)).FullName;
        string output = Directory.CreateDirectory(Path.Combine(World.Directory, "tests", "bin")).FullName;
        File.WriteAllText(Path.Combine(World.Directory, file), content);
        File.WriteAllText(Path.Combine(project, "Office.csproj"), "");

        Assert.Equal(project, ContentRoots.Find(new AssemblyName("Office"), output));
        Assert.Equal(output, ContentRoots.Find(new AssemblyName("Missing.Program"), output));
    }
}
