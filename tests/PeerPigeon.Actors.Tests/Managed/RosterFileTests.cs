using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class RosterFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;

    private string Log => Path.Combine(_directory, RosterFiles.LogName);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Truncated_log_keeps_its_complete_records_and_can_be_appended_to()
    {
        new RosterFiles(_directory).Append([new byte[] { 1, 2, 3 }, new byte[] { 4, 5 }]);
        byte[] whole = File.ReadAllBytes(Log);
        for (var length = 0; length < whole.Length; length++)
        {
            File.WriteAllBytes(Log, whole[..length]);
            RosterFiles files = new(_directory);
            int kept = files.ReadLog().Count;
            files.Append([new byte[] { 9 }]);

            Assert.Equal(length >= whole.Length - 10 ? 1 : 0, kept);
            Assert.Equal(9, new RosterFiles(_directory).ReadLog()[kept].Span[0]);
        }
    }

    [Fact]
    public void Damaged_record_is_reported_and_copied()
    {
        new RosterFiles(_directory).Append([new byte[] { 1, 2, 3 }, new byte[] { 4, 5 }]);
        File.WriteAllBytes(Log, [.. File.ReadAllBytes(Log)[..^1], 0]);
        RosterFiles files = new(_directory);

        Assert.Single(files.ReadLog());
        Assert.Contains("damaged after 1 records", files.Warning, StringComparison.Ordinal);
        Assert.Equal(10, new FileInfo(Log + ".damaged").Length);
    }

    [Fact]
    public void Damaged_end_that_cannot_be_copied_neither_stops_the_start_nor_is_overwritten()
    {
        new RosterFiles(_directory).Append([new byte[] { 1 }]);
        File.AppendAllText(Log, "torn");
        DirectoryInfo obstacle = Directory.CreateDirectory(Log + ".damaged");
        RosterFiles files = new(_directory);

        Assert.Single(files.ReadLog());
        Assert.Throws<IOException>(() => files.Append([new byte[] { 2 }]));
        obstacle.Delete();
        files.Append([new byte[] { 2 }]);

        Assert.Equal(("torn", 2), (File.ReadAllText(Log + ".damaged"), files.ReadLog().Count));
    }

    [Fact]
    public void Second_damage_keeps_the_copy_of_the_first()
    {
        foreach (string content in (string[])["first", "second", "second"])
        {
            File.WriteAllText(Log, content);
            new RosterFiles(_directory).ReadLog();
        }

        Assert.Equal(["first", "second"], Directory.GetFiles(_directory, "*.damaged").Select(File.ReadAllText).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Failed_write_leaves_none_of_its_records()
    {
        File.WriteAllText(Log, "kept");

        using (FullDisk stream = new(Log))
            Assert.Throws<IOException>(() => RosterFiles.WriteAt(stream, 4, "refused"u8));

        Assert.Equal("kept", File.ReadAllText(Log));
    }

    [Fact]
    public void New_network_keeps_the_log_of_one_whose_profile_is_lost()
    {
        File.WriteAllText(Log, "keys");

        MeshRoster.CreateNetwork(new() { StatePath = _directory, NetworkName = "chain", Name = "office", SignalingUrl = new("ws://hub.test") });

        Assert.Equal("keys", File.ReadAllText(Assert.Single(Directory.GetFiles(_directory, "roster.log.before-*"))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Empty_or_missing_log_of_a_member_is_reported(bool isMissing)
    {
        MeshRoster.CreateNetwork(new() { StatePath = _directory, NetworkName = "chain", Name = "office", SignalingUrl = new("ws://hub.test") });
        RosterFiles files = new(_directory);
        Assert.NotEmpty(files.ReadLog());
        Assert.Null(files.Warning);

        File.WriteAllText(Log, "");
        if (isMissing)
            File.Delete(Log);

        Assert.Empty(files.ReadLog());
        Assert.Contains("empty or missing", files.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void Log_of_a_later_version_is_refused()
    {
        File.WriteAllText(Log, "peerpigeon-roster 2\n");

        Assert.Throws<InvalidDataException>(() => new RosterFiles(_directory).ReadLog());
    }

    [Fact]
    public void Pending_recovery_is_read_back_and_a_truncated_one_names_the_remedy()
    {
        using var key = EcdsaPeerKey.Create();
        string text = new PendingRecovery(key, [key.Id]).ToJson();

        var read = PendingRecovery.Parse(text);

        Assert.Equal((key.Id, key.Id), (read.Key.Id, Assert.Single(read.Admins)));
        Assert.All(Enumerable.Range(0, text.Length), length => Assert.Contains(
            "run `pigeon recover` again", Assert.Throws<InvalidDataException>(() => PendingRecovery.Parse(text[..length])).Message,
            StringComparison.Ordinal));
    }

    [Fact]
    public void Network_is_created_once_and_its_recovery_key_opens_it()
    {
        MeshOptions options = new() { StatePath = _directory, NetworkName = "chain", Name = "office", SignalingUrl = new("ws://hub.test") };

        string keyFile = MeshRoster.CreateNetwork(options);

        Assert.Throws<IOException>(() => MeshRoster.CreateNetwork(options));
        using EcdsaPeerKey key = ManagedSetup.ReadRecoveryKey(keyFile);
        Assert.True(ManagedSetup.UseStopped(_directory, network => network.Profile.Root == key.Id && network.Roster.IsAdmin(network.Self)));
    }

    private sealed class FullDisk(string path) : FileStream(path, FileMode.Open)
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            WriteByte(buffer[0]);
            throw new IOException("the disk is full");
        }
    }
}
