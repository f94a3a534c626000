using Microsoft.Extensions.Configuration;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Tests;

public sealed class ConfiguredTagTests
{
    [Fact]
    public void Variable_in_capitals_overrides_the_value_of_a_tag_but_not_its_spelling()
    {
        IConfiguration configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("PEERPIGEON:TAGS:FLOOR", "1")])
            .AddJsonStream(new MemoryStream("""{"PeerPigeon":{"Tags":{"rackId":"a","ssd":false,"floor":3}}}"""u8.ToArray()))
            .AddInMemoryCollection([new("PEERPIGEON:TAGS:RACKID", "B"), new("PEERPIGEON:TAGS:ZONE", "west")])
            .Build();
        MeshOptions options = new();

        new MeshConfiguration(configuration).Bind(options);

        Assert.Equal(
            ["ZONE=west", "floor=3", "rackId=B", "ssd=false"], options.Tags.Select(tag => $"{tag.Key}={tag.Value}").Order(StringComparer.Ordinal));
    }
}
