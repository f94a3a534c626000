using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class EncryptionKeyFileTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 12, 21, 0, 0, 0, TimeSpan.Zero);

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-keys-").FullName;
    private readonly List<Exception> _notWritten = [];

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

    private MessageCipher Open()
    {
        MessageCipher cipher = EncryptionKeyFile.Open(_directory, _notWritten.Add, out string? warning);
        Assert.Null(warning);
        return cipher;
    }
}
