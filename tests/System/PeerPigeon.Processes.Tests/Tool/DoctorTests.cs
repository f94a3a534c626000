using Newtonsoft.Json.Linq;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public class DoctorTests
{
    [Fact]
    public async Task Doctor_finds_no_error_with_a_working_hub_and_directory()
    {
        string state = Directory.CreateTempSubdirectory("pigeon-doctor-").FullName;
        try
        {
            await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
            await using PigeonProcess doctor = PigeonProcess.Start(
                "doctor", (string)hub.Events[0]["listen"]![0]!, "--state", state, "--http", "0", "--json");

            Assert.Equal(0, await doctor.ExitAsync(TestTimeouts.End));
            Assert.Equal(
                ["openssl", "udp", "ipv6", "http", "state", "disk", "hub", "clock", "session", "relay", "reach"],
                Checks(doctor).Select(finding => (string?)finding["check"]).Where(check => check != "files"));
            Assert.All(Checks(doctor), finding => Assert.NotEqual("error", (string?)finding["severity"]));
            Assert.Contains(Checks(doctor), finding => ((string)finding["message"]!).Contains("relay returns a packet", StringComparison.Ordinal));
            Assert.Equal(0, (int)doctor.Events[^1]["errors"]!);
        }
        finally
        {
            Directory.Delete(state, recursive: true);
        }
    }

    [Fact]
    public async Task Doctor_reports_each_error_with_a_remedy_and_exits_with_3()
    {
        string file = Path.GetTempFileName();
        try
        {
            // Nothing listens on loopback port 9, and the state path is below a regular file.
            await using PigeonProcess doctor = PigeonProcess.Start(
                "doctor", "ws://127.0.0.1:9", "--state", Path.Combine(file, "state"), "--ice-server", "stun:127.0.0.1:9", "--json");

            Assert.Equal(3, await doctor.ExitAsync(TestTimeouts.End));
            JObject[] errors = [.. Checks(doctor).Where(finding => (string?)finding["severity"] == "error")];
            Assert.Equal(["state", "session", "ice"], errors.Select(finding => (string?)finding["check"]));
            Assert.All(errors, finding => Assert.NotEmpty((string)finding["remedy"]!));
            Assert.Equal(3, (int)doctor.Events[^1]["errors"]!);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [CoturnFact]
    public async Task Doctor_distinguishes_a_working_ICE_server_from_a_wrong_password_and_a_closed_port()
    {
        using Coturn server = new();
        string turn = $"@127.0.0.1:{server.Address.Port}";
        await using PigeonProcess doctor = PigeonProcess.Start(
            "doctor", "--json", "--ice-server", $"stun:127.0.0.1:{server.Address.Port}", "--ice-server", $"turn:pigeon:secret{turn}", "--ice-server",
            $"turn:pigeon:wrong{turn}",
            "--ice-server", "turn:pigeon:secret@127.0.0.1:9");

        Assert.Equal(3, await doctor.ExitAsync(TestTimeouts.End));
        JObject[] ice = [.. Checks(doctor).Where(finding => (string?)finding["check"] == "ice")];
        Assert.Equal(["ok", "ok", "error", "error"], ice.Select(finding => (string?)finding["severity"]));
        Assert.Contains("sees this machine as 127.0.0.1:", (string?)ice[0]["message"], StringComparison.Ordinal);
        Assert.Contains("allocated a relay at 127.0.0.1:", (string?)ice[1]["message"], StringComparison.Ordinal);
        Assert.Contains("password", (string?)ice[2]["remedy"], StringComparison.Ordinal);
        Assert.Contains("open", (string?)ice[3]["remedy"], StringComparison.Ordinal);
        Assert.DoesNotContain("secret", string.Join('\n', doctor.Lines), StringComparison.Ordinal);
    }

    private static IEnumerable<JObject> Checks(PigeonProcess doctor) => doctor.Events.Where(line => (string?)line["event"] == "finding");
}
