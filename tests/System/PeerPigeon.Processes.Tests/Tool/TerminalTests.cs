namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
public class TerminalTests
{
    [LinuxFact("script of util-linux")]
    public async Task Multi_line_paste_becomes_one_line_and_Ctrl_C_restores_the_terminal()
    {
        await using Pty terminal = new(
            $"dotnet '{Path.Combine(AppContext.BaseDirectory, "pigeon.dll")}' join ws://127.0.0.1:1 --network gaming", AppContext.BaseDirectory);
        await terminal.ShowsAsync("\u001b[?2004h", TestTimeouts.Start);
        await terminal.ShowsAsync("\u001b[J> ", TestTimeouts.Event);

        // Until the program reads its first key, the terminal echoes input and truncates long lines. A completion proves that it reads.
        await terminal.TypeAsync("/dh\t");
        await terminal.ShowsAsync("> /dht ", TestTimeouts.Event);
        await terminal.TypeAsync($"\u001b[200~g\rabc {new string('x', 20_000)}\n\u001b[201~!");
        await terminal.ShowsAsync("x!", TestTimeouts.Event);
        Assert.DoesNotContain("> /dht g\r\n", terminal.Shown, StringComparison.Ordinal);

        // The prompt redraws once per change, not once per character.
        Assert.True(terminal.Shown.Length < 10_000, $"{terminal.Shown.Length} characters were drawn");

        await terminal.TypeAsync("\u0003");
        Assert.Equal(130, await terminal.ExitAsync(TestTimeouts.Stop));
        Assert.EndsWith("\u001b[?2004l", terminal.Shown, StringComparison.Ordinal);
    }
}
