namespace PeerPigeon.Docs.Tests;

[Collection(ProcessCollection.Name)]
public class DocumentationTests
{
    public static TheoryData<string> Pages => [.. Repository.Pages.Where(page => DocPage.Blocks(page).Any(block => block.Runs))];

    [LinuxTheory("the pages are run with bash, curl and signals")]
    [MemberData(nameof(Pages))]
    [Trait("Category", "Long")]
    public async Task Every_command_of_a_page_succeeds(string page)
    {
        await using DocRunner runner = new();
        await runner.FollowAsync(page);
    }
}
