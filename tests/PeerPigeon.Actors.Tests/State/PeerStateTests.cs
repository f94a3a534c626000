using System.Runtime.Versioning;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class PeerStateTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("peerpigeon-").FullName;

    private string KeyFile => Path.Combine(_directory, "peer.json");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_peer_has_the_same_id_after_a_restart()
    {
        PeerId first = Id();

        Assert.Equal(first, Id());
    }

    [Fact]
    public void A_peer_in_another_directory_has_another_id()
    {
        using PeerState one = PeerState.Open(_directory), other = PeerState.Open(Path.Combine(_directory, "other"));

        Assert.NotEqual(one.Key.Id, other.Key.Id);
    }

    [Fact]
    public void State_directory_is_locked_while_in_use_and_free_afterwards()
    {
        using (PeerState.Open(_directory))
        {
            var error = Assert.Throws<IOException>(() => PeerState.Open(_directory));
            Assert.Contains($"'{_directory}' is in use by another peer", error.Message, StringComparison.Ordinal);
        }

        using PeerState again = PeerState.Open(_directory);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("""{"version":1}""")]
    [InlineData("""{"version":1,"key":"AAAA"}""")]
    [InlineData("""{"version":1,"key":"not base64"}""")]
    [InlineData("""{"version":1,"key":{}}""")]
    [InlineData("""{"version":2,"key":""}""")]
    [InlineData("""{"version":99999999999999999999,"key":""}""")]
    public void A_damaged_key_is_refused_and_kept_as_it_is(string content)
    {
        File.WriteAllText(KeyFile, content);

        var error = Assert.Throws<InvalidDataException>(() => PeerState.Open(_directory));

        Assert.Contains(KeyFile, error.Message, StringComparison.Ordinal);
        Assert.Equal(content, File.ReadAllText(KeyFile));
    }

    [Fact]
    public void Refused_directory_is_not_locked()
    {
        File.WriteAllText(KeyFile, "damaged");
        Assert.Throws<InvalidDataException>(() => PeerState.Open(_directory));
        File.Delete(KeyFile);

        using PeerState state = PeerState.Open(_directory);
    }

    [Fact]
    public void Directory_of_an_earlier_version_keeps_its_key_and_starts_storing_preferences()
    {
        PeerId first = Id();
        string key = File.ReadAllText(KeyFile);
        Assert.False(File.Exists(PreferencesFile));

        using (PeerState state = PeerState.Open(_directory))
        {
            Assert.Equal((first, null), (state.Key.Id, state.Warning));
            Assert.Empty(state.Preferences.Ids);
            state.Save(PeerPreferencesTests.Sample());
        }

        using PeerState again = PeerState.Open(_directory);
        Assert.Equal(PeerPreferencesTests.Sample().Networks.AsEnumerable(), again.Preferences.Networks);
        Assert.Equal(key, File.ReadAllText(KeyFile));
    }

    [Fact]
    public void Preferences_truncated_at_any_byte_are_set_aside_and_the_key_is_kept()
    {
        PeerId first = Id();
        byte[] whole = PeerPreferencesTests.Sample().Encode().ToArray();
        for (var length = 0; length < whole.Length; length++)
        {
            File.WriteAllBytes(PreferencesFile, whole[..length]);

            using PeerState state = PeerState.Open(_directory);

            Assert.Equal(first, state.Key.Id);
            Assert.Equal(PeerPreferences.Empty.WithFallback(allow: false), state.Preferences);
            string aside = $"{PreferencesFile}.damaged-{length + 1}";
            Assert.Contains($"'{PreferencesFile}'", state.Warning, StringComparison.Ordinal);
            Assert.Contains($"'{aside}'", state.Warning, StringComparison.Ordinal);
            Assert.Equal(whole[..length], File.ReadAllBytes(aside));
            Assert.False(File.Exists(PreferencesFile));
        }
    }

    [Fact]
    public void Corrupted_byte_never_loses_the_key_or_enables_fallback()
    {
        PeerId first = Id();
        byte[] whole = PeerPreferencesTests.Sample().WithFallback(allow: false).Encode().ToArray();
        for (var at = 0; at < whole.Length; at++)
        {
            byte[] changed = [.. whole];
            changed[at] ^= 0x15;
            File.WriteAllBytes(PreferencesFile, changed);

            using PeerState state = PeerState.Open(_directory);

            Assert.Equal(first, state.Key.Id);
            Assert.Equal(state.Warning is null, File.Exists(PreferencesFile));
            Assert.False(state.Preferences.AllowGlobalFallback);
        }
    }

    [Fact]
    public void Missing_key_is_reported_with_the_former_id()
    {
        PeerId first = Id();
        using (PeerState state = PeerState.Open(_directory))
            state.Save(state.Preferences.WithId(first));
        File.Delete(KeyFile);

        using PeerState again = PeerState.Open(_directory);

        Assert.Contains($"former id {first}", again.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void Key_truncated_at_any_byte_is_refused_and_left_unchanged()
    {
        Id();
        byte[] whole = File.ReadAllBytes(KeyFile);
        for (var length = 0; length < whole.Length; length++)
        {
            File.WriteAllBytes(KeyFile, whole[..length]);

            var error = Assert.Throws<InvalidDataException>(() => PeerState.Open(_directory));

            Assert.Contains(KeyFile, error.Message, StringComparison.Ordinal);
            Assert.Equal(whole[..length], File.ReadAllBytes(KeyFile));
        }
    }

    [Fact]
    public void A_crash_while_writing_leaves_the_earlier_preferences()
    {
        using (PeerState state = PeerState.Open(_directory))
            state.Save(PeerPreferencesTests.Sample());
        File.WriteAllText(PreferencesFile + ".new", """{"version":2,"ids":["half""");

        using PeerState again = PeerState.Open(_directory);

        Assert.Null(again.Warning);
        Assert.Equal(PeerPreferencesTests.Sample().Ids.AsEnumerable(), again.Preferences.Ids);
        again.Save(PeerPreferences.Empty);
        Assert.False(File.Exists(PreferencesFile + ".new"));
    }

    [Fact]
    public void Crash_before_the_first_key_was_saved_leads_to_a_complete_new_key()
    {
        File.WriteAllText(KeyFile + ".new", """{"version":1,"key":"MIGH""");

        Assert.Equal(Id(), Id());
    }

    [Fact]
    public void Former_ids_are_all_ids_of_the_directory_except_the_current_one()
    {
        PeerId given = PeerId.Parse(new string('a', PeerId.TextLength));
        using PeerState state = PeerState.Open(_directory);
        state.Save(state.Preferences.WithId(state.Key.Id).WithId(given));

        Assert.Equal([state.Key.Id], state.FormerIds(given));
        Assert.Equal([given], state.FormerIds(state.Key.Id));
    }

    [Fact]
    public void Id_derived_from_the_key_counts_as_a_former_id_even_when_the_preferences_are_lost()
    {
        using PeerState state = PeerState.Open(_directory);

        Assert.Equal([state.Key.Id], state.FormerIds(PeerId.Parse(new string('a', PeerId.TextLength))));
    }

    [UnixFact("file modes")]
    [UnsupportedOSPlatform("windows")]
    public void Directory_contents_are_accessible_only_to_the_owner()
    {
        string made = Path.Combine(_directory, "made");
        using PeerState state = PeerState.Open(made);
        state.Save(PeerPreferencesTests.Sample());

        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        Assert.Equal(Owner | UnixFileMode.UserExecute, File.GetUnixFileMode(made));
        Assert.Equal(Owner, File.GetUnixFileMode(Path.Combine(made, "preferences.json")));
        Assert.Equal(Owner, File.GetUnixFileMode(Path.Combine(made, "peer.json")));
    }

    private string PreferencesFile => Path.Combine(_directory, "preferences.json");

    private PeerId Id()
    {
        using PeerState state = PeerState.Open(_directory);
        return state.Key.Id;
    }
}
