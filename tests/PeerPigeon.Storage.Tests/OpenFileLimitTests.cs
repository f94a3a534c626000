using System.Diagnostics;

namespace PeerPigeon.Storage.Tests;

[Trait("Category", "Long")]
[Trait("Tier", "Commit")]
public sealed class OpenFileLimitTests
{
    [UnixFact("ulimit")]
    public async Task Database_that_meets_the_limit_names_it_instead_of_the_permissions()
    {
        using StorageDirectory directory = new();
        using CancellationTokenSource guard = new(TimeSpan.FromMinutes(2));
        string program = Path.Combine(AppContext.BaseDirectory, "PeerPigeon.Storage.Writer.dll");
        ProcessStartInfo start = new("sh", ["-c", "ulimit -n 200; exec dotnet \"$@\"", "sh", program, "descriptors", directory.Path])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };

        using Process process = Process.Start(start)!;
        string[] failures = (await process.StandardOutput.ReadToEndAsync(guard.Token)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.NotEmpty(failures);
        Assert.All(failures, failure => Assert.Contains("limit of open files", failure, StringComparison.Ordinal));
    }
}
