using System.IO.Pipelines;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Tests.Terminal;

public sealed class ConfirmationTests
{
    [Fact]
    public async Task Question_that_nobody_answers_fails_with_the_remedy_for_a_script()
    {
        ManualTime time = new();
        CliEnvironment env = new() { In = new Pipe().Reader.AsStream(), Out = TextWriter.Null, Error = TextWriter.Null, Time = time };
        Task asking = Confirmation.RequireAsync("invite", "Remove it?", env, CancellationToken.None);

        time.Advance(TimeSpan.FromSeconds(119));
        Assert.False(asking.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(1));

        CliException error = await Assert.ThrowsAsync<CliException>(() => asking);
        Assert.Equal("pigeon invite: nothing was changed, because no answer came within 2 minutes; in a script, add --force", error.Message);
    }
}
