using PeerPigeon.Actors;
using PeerPigeon.Cli.Doctor;

namespace PeerPigeon.Cli.Tests.Doctor;

public sealed class StateChecksTests : IDisposable
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-doctor-");

    public void Dispose() => _state.Delete(recursive: true);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Missing_record_file_is_an_error_only_if_a_run_has_created_it(bool isSaved, bool hadDocuments)
    {
        using (PeerState state = PeerState.Open(_state.FullName))
            state.Save(state.Preferences.WithId(state.Key.Id) with { HasRecords = isSaved });
        if (hadDocuments)
            File.WriteAllText(Path.Combine(_state.FullName, "documents.db.reserve"), "");

        Finding? found = StateChecks.Run(_state.FullName).SingleOrDefault(one => one.Message.Contains("records.db", StringComparison.Ordinal));

        Assert.Equal(isSaved || hadDocuments ? Severity.Error : null, found?.Severity);
    }

    [Theory]
    [InlineData("records.db")]
    [InlineData("documents.db")]
    public void Damaged_database_is_an_error_and_an_earlier_loss_a_warning(string name)
    {
        string file = Path.Combine(_state.FullName, name);
        File.WriteAllText(file, new string('x', 8192));
        File.WriteAllText($"{file}.losses", "an earlier loss");

        Finding[] found = [.. StateChecks.Run(_state.FullName).Where(finding => finding.Check == "database")];

        Assert.Equal([Severity.Warning, Severity.Error], found.Select(finding => finding.Severity));
        Assert.Contains($"{name}' is damaged", found[1].Message, StringComparison.Ordinal);
    }
}
