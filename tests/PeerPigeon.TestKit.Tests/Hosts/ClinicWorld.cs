using PeerPigeon.TestKit.Program;

namespace PeerPigeon.TestKit.Tests;

/// <summary>A world with two machines for the service in PeerPigeon.TestKit.Program.</summary>
public abstract class ClinicWorld : IAsyncLifetime
{
    protected ClinicWorld()
    {
        (Office, Clinic) = (Add("office"), Add("clinic"));
        Office.Settings["Migrates"] = "yes";
    }

    protected RealTimeWorld World { get; } = new();

    protected TestMachine Office { get; }

    protected TestMachine Clinic { get; }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await World.DisposeAsync();
        Assert.False(Directory.Exists(World.Directory));
    }

    protected static async Task<string[]> JournalOfAsync(TestMachine machine)
    {
        using HttpClient http = machine.CreateClient();
        return (await http.GetFromJsonAsync<string[]>("journal"))!;
    }

    protected static int LinksOf(TestMachine machine) => machine.Mesh.GetPeers().Count;

    protected async Task VisitAsync(string patient)
    {
        using HttpClient http = Clinic.CreateClient();
        (await http.PostAsync($"visits/{patient}", null)).EnsureSuccessStatusCode();
    }

    protected Task UntilBookedAsync(string patient) => World.WaitUntilAsync(async () => (await JournalOfAsync(Office)).Contains(patient));

    protected async Task StartBothAsync()
    {
        await Task.WhenAll(Office.StartAsync<Journal>(), Clinic.StartAsync<Journal>());
        await World.WaitUntilAsync(() => Clinic.Mesh.FindMembers(Actors.To.Name("office")).Count == 1);
    }

    private TestMachine Add(string name)
    {
        TestMachine machine = World.AddMachine(name);
        machine.Settings["ConnectionStrings:Journal"] = $"Data Source={Path.Combine(machine.Directory, "journal.db")}";
        return machine;
    }
}
