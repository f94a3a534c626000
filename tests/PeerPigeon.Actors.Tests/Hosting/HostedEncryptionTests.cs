using Microsoft.Extensions.Hosting;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

public sealed class HostedEncryptionTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-secrecy-").FullName;
    private HostedNetwork _network = null!;

    public async Task InitializeAsync() => _network = await StartAsync();

    public async Task DisposeAsync()
    {
        await _network.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Direct_messages_arrive_encrypted_after_a_restart_and_the_key_stays_in_the_state_directory()
    {
        IPeerPigeonMesh sender = Of(await _network.HostAsync());
        IHost first = await _network.HostAsync(options => options.StatePath = _directory);

        MeshMessage message = await TellAsync(sender, Of(first), "one");
        Assert.Equal(("one", true, true, true), ((string?)message.Content, message.Direct, message.Encrypted, message.Verified));
        byte[] keys = await File.ReadAllBytesAsync(Path.Combine(_directory, "encryption.json"));

        await first.StopAsync();
        IHost again = await _network.HostAsync(options => options.StatePath = _directory);
        message = await TellAsync(sender, Of(again), "two");

        Assert.Equal(("two", true), ((string?)message.Content, message.Encrypted));
        Assert.Equal(keys, await File.ReadAllBytesAsync(Path.Combine(_directory, "encryption.json")));
    }

    [Fact]
    public async Task A_broadcast_that_has_to_be_encrypted_is_refused()
    {
        IPeerPigeonMesh mesh = Of(await _network.HostAsync());

        MeshException refused = await Assert.ThrowsAsync<MeshException>(() => mesh.SendMessageAsync("secret", new() { RequireEncryption = true }));

        Assert.Equal(MeshErrors.NotEncrypted, refused.Code);
    }

    [Fact]
    public async Task Damaged_key_file_is_set_aside_and_messages_still_arrive()
    {
        string file = Path.Combine(_directory, "encryption.json");
        await File.WriteAllTextAsync(file, """{"version":1,"keys":[{"created":1,"key":"AAAA"}]}""");
        IPeerPigeonMesh sender = Of(await _network.HostAsync()), reader = Of(await _network.HostAsync(options => options.StatePath = _directory));

        Assert.True((await TellAsync(sender, reader, "hello")).Encrypted);
        Assert.True(File.Exists($"{file}.damaged-1"));
    }

    private static async Task<MeshMessage> TellAsync(IPeerPigeonMesh from, IPeerPigeonMesh to, string text)
    {
        Task<MeshMessage> heard = Next<MeshMessage>(handler => to.MessageReceived += handler);
        SentDirectMessage sent = await from.SendDirectMessageAsync(to.PeerId, text, new() { RequireEncryption = true }).WaitAsync(HangGuard);
        MeshMessage message = await heard.WaitAsync(HangGuard);
        Assert.True(sent.Acknowledged);
        return message;
    }
}
