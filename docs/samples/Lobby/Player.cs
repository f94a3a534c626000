using PeerPigeon.Actors;

namespace Lobby;

/// <summary>A console player, which is a peer in the room's network and needs no host.</summary>
internal static class Player
{
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var hub, var room, var name, var keyFile])
        {
            await Console.Error.WriteLineAsync("usage: Lobby play HUB ROOM NAME KEY_FILE");
            return 2;
        }

        MeshOptions options = new()
        {
            SignalingUrl = new Uri(hub),
            NetworkName = $"lobby-{room}",
            NetworkKey = await File.ReadAllTextAsync(keyFile),
            Name = name,
        };
        await using MeshHandle game = await PeerPigeonMesh.OpenAsync(options);
        game.AddHandler("chat", (TopicMessage<ChatLine> line) => Print($"{line.Value.Player}: {line.Value.Text}"));

        Print("Type a message, or /roll.");
        while (await Console.In.ReadLineAsync() is { } text)
        {
            try
            {
                if (text == "/roll")
                    Print($"You rolled {await game.Mesh.AskAsync<int>(To.Any, "roll", new Roll())}.");
                else
                    await game.Mesh.AskAsync<long>(To.Any, "say", new Say(text));
            }
            catch (MeshException error)
            {
                Print(error.Message);
            }
        }

        return 0;
    }

    // Other players' text must not control the terminal.
    private static void Print(string text) => Console.WriteLine(string.Concat(text.Where(letter => !char.IsControl(letter))));
}
