using PeerPigeon.Actors.Common;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class EncryptionKeyFileTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 12, 21, 0, 0, 0, TimeSpan.Zero);

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-keys-").FullName;
    private readonly List<Exception> _notWritten = [];
    private TimeSpan _running;

    public void Dispose()
    {
        if (Directory.Exists(_directory))
            Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void Keys_are_restored_after_a_restart()
    {
        string first, second;
        using (MessageCipher cipher = Open())
            (first, second) = (cipher.KeyAt(Now).Name, cipher.KeyAt(Now.AddDays(8)).Name);

        using MessageCipher again = Open();

        Assert.NotEqual(first, second);
        Assert.Equal(second, again.KeyAt(Now.AddDays(9)).Name);
        Assert.Equal(2, Newtonsoft.Json.Linq.JObject.Parse(File.ReadAllText(Path.Combine(_directory, "encryption.json")))["keys"]!.Count());
    }

    [Fact]
    public void Key_is_used_even_when_it_cannot_be_saved()
    {
        using MessageCipher cipher = Open();
        Directory.Delete(_directory);

        string key = cipher.KeyAt(Now).Name;

        Assert.IsAssignableFrom<IOException>(Assert.Single(_notWritten));
        Assert.Equal(key, cipher.KeyAt(Now.AddDays(1)).Name);
    }

    [Fact]
    public void Starts_with_a_clock_that_is_ahead_for_less_than_a_day_erase_no_key()
    {
        Run(Now, hours: 1);
        for (var day = 1; day <= 3; day++)
        {
            Run(Now.AddYears(day), hours: 23);
            Run(Now.AddDays(day), hours: 1);
        }

        Assert.True(HasFirstKey());
    }

    [Fact]
    public void Peer_that_runs_for_some_hours_a_day_erases_its_key_after_three_weeks()
    {
        for (var day = 0; day <= 21; day++)
        {
            Run(Now.AddDays(day), hours: 4);
            Assert.Equal(day < 21, HasFirstKey());
        }
    }

    [Fact]
    public void Peer_that_was_off_for_weeks_erases_its_key_when_its_runs_add_up_to_a_day()
    {
        Run(Now, hours: 1);
        for (var run = 0; run <= 32; run++)
        {
            Run(Now.AddDays(30).AddHours(run), hours: 0.75);
            Assert.Equal(run < 32, HasFirstKey());
        }
    }

    private void Run(DateTimeOffset start, double hours)
    {
        _running = TimeSpan.Zero;
        using MessageCipher cipher = Open();
        for (; _running.TotalHours <= hours; _running += TimeSpan.FromHours(1))
            cipher.KeyAt(start + _running);
        _running = TimeSpan.FromHours(hours);
    }

    private bool HasFirstKey() =>
        File.ReadAllText(Path.Combine(_directory, "encryption.json")).Contains($"{Now.ToUnixTimeMilliseconds()}", StringComparison.Ordinal);

    private MessageCipher Open()
    {
        MessageCipher cipher = EncryptionKeyFile.Open(_directory, () => _running, _notWritten.Add, out string? warning);
        Assert.Null(warning);
        return cipher;
    }
}
