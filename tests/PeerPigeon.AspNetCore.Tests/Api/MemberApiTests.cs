using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore.Tests.Api;

public sealed class MemberApiTests : IAsyncLifetime
{
    private const string ToEdge = """{"to":"edge-1","content":1}""";
    private static readonly NetworkName Home = NetworkName.Parse("gaming");
    private static readonly MeshMember Edge = Member('b', "edge-1", "edge"), Office = Member('c', "office", "admin");

    private ApiFixture _api = null!;

    public async Task InitializeAsync()
    {
        _api = await ApiFixture.StartAsync();
        _api.Mesh.Members = new(Home, [Office, Edge], 3);
        _api.Mesh.Linked.Add(new(Office.PeerId, Home, "connected", "outgoing", "webrtc", 5, null, 1, 2) { Path = "relay" });
    }

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Theory]
    [InlineData("", "edge-1 forwarded, office relay"), InlineData("ROLE=adm", "office relay"), InlineData("bbb", "edge-1 forwarded")]
    [InlineData("role+relay", "office relay"), InlineData("edge+relay", "")]
    public async Task Search_matches_every_word_against_name_tags_path_and_id(string search, string expected)
    {
        JToken members = (await _api.SendAsync("GET", $"/api/members?search={search}", 200)).Body["members"]!;

        Assert.Equal(expected, string.Join(", ", members.Select(member => $"{member["name"]} {member["path"]}")));
    }

    [Fact]
    public async Task Name_is_accepted_in_place_of_an_id()
    {
        await _api.SendAsync("POST", "/api/messages", 200, ToEdge);
        await _api.SendAsync("PUT", "/api/dht/key?readers=edge-1,office", 200, "1");

        Assert.Contains("dm bbbbbbbb 1", _api.Mesh.Calls);
    }

    [Fact]
    public async Task Ambiguous_name_lists_both_members()
    {
        _api.Mesh.Members = new(Home, [Edge, Office with { Name = Edge.Name }], 3);

        JToken problem = (await _api.SendAsync("POST", "/api/messages", 409, ToEdge)).Body;

        Assert.Contains($"{Edge.PeerId}, {Office.PeerId}", (string?)problem["detail"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_of_global_is_not_found_by_name_in_fallback()
    {
        _api.Mesh.Members = new(NetworkName.Global, [Edge with { NetworkName = NetworkName.Global }], 2);

        Assert.Equal(MeshErrors.BadPeerId, (string?)(await _api.SendAsync("POST", "/api/messages", 400, ToEdge)).Body["code"]);
    }

    private static MeshMember Member(char digit, string name, string role) =>
        new(PeerId.Parse(new string(digit, 40)), Home, [], null, IsSuspected: false, Verified: true)
        {
            Name = name,
            Tags = new Dictionary<string, string> { ["role"] = role },
        };
}
