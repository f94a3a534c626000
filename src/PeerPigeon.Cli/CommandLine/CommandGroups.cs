namespace PeerPigeon.Cli.CommandLine;

/// <summary>Groups the commands of <c>pigeon --help</c> by task.</summary>
internal static class CommandGroups
{
    private static readonly (string Title, string[] Verbs)[] Groups =
    [
        ("Run peers and hubs", ["demo", "hub", "join", "key", "bridge", "grant"]),
        ("Inspect and diagnose", ["networks", "status", "peers", "members", "ping", "doctor"]),
        ("Send and receive", ["send", "dm", "pub", "sub", "ask", "queue", "forget", "connect"]),
        ("Store data", ["store", "dht", "backup", "restore"]),
        ("Administer a managed network", ["init", "invite", "roles", "policy", "remove", "roster", "recover", "repair", "hubs", "servers"]),
        ("Test and measure", ["sim", "lab", "bench"]),
        ("Set up the shell", ["completion"]),
    ];

    /// <summary>Writes the lines of the standard help, with the groups in place of its last section, which lists the commands.</summary>
    public static void Write(string[] help, TextWriter output)
    {
        string[] introduction = [.. help.TakeWhile(line => line != "Commands:")];
        string[] commands = help[introduction.Length..];
        foreach (string line in introduction)
            output.WriteLine(line);
        foreach ((string title, string[] verbs) in Groups)
        {
            output.WriteLine($"{title}:");
            foreach (string line in verbs.SelectMany(verb => LinesOf(verb, commands)))
                output.WriteLine(line);
            output.WriteLine();
        }
    }

    // A long description continues on lines that are indented further.
    private static IEnumerable<string> LinesOf(string verb, string[] commands) => commands
        .SkipWhile(line => !line.StartsWith($"  {verb} ", StringComparison.Ordinal))
        .TakeWhile((line, index) => index == 0 || line.StartsWith("   ", StringComparison.Ordinal));
}
