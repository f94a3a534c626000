using System.Collections.ObjectModel;
using System.Text;

namespace PeerPigeon.Actors.Tests;

/// <summary>Collections without a setter that wrap or filter a field. These rules must also hold under coverage.</summary>
public sealed class CollectionViewTests
{
    private static readonly PayloadSerializer[] Both = [PayloadSerializer.NewtonsoftJson, PayloadSerializer.SystemTextJson()];

    [Fact]
    public void Wrapper_that_is_created_for_each_call_is_filled() => Assert.All(Both, serializer =>
    {
        Basket[] copies = Copy<Basket[]>([new() { Items = { "tea" }, Tags = { "a" } }, new() { Items = { "milk", "jam" } }], serializer);

        Assert.Equal(["tea"], copies[0].Items);
        Assert.Equal(["new", "a"], copies[0].Tags);
        Assert.Equal(["milk", "jam"], copies[1].Items);
    });

    [Fact]
    public void Wrapper_of_a_shared_collection_is_not_filled() => Assert.All(Both, serializer =>
    {
        Assert.ThrowsAny<Exception>(() => Read<Cashier>("""{"Name":"ann","Rights":["refund"]}""", serializer));

        Assert.Equal(["sell"], Cashier.Shared);
    });

    [Theory]
    [InlineData("""{"All":[5,-2,3],"Lines":[5,3]}""")]
    [InlineData("""{"Lines":[5,3],"All":[5,-2,3]}""")]
    public void Filtered_view_does_not_replace_what_another_member_restores(string json) => Assert.All(Both, serializer =>
    {
        Assert.Equal([5, -2, 3], Read<Settable>(json, serializer).All);
        Assert.Equal([5, -2, 3], Read<Copying>(json, serializer).All);
        Assert.Equal([5, -2, 3], Read<Constructed>(json, serializer).All);
    });

    [Fact]
    public void View_replaces_initial_items_that_no_other_member_carries() => Assert.All(Both, serializer =>
    {
        Account account = Read<Account>("""{"Former":["user"],"Roles":["admin"]}""", serializer);

        Assert.Equal(["admin"], account.Roles);
    });

    private static T Read<T>(string json, PayloadSerializer serializer) => serializer.Deserialize<T>(Encoding.UTF8.GetBytes(json));

    private static T Copy<T>(T value, PayloadSerializer serializer) => serializer.Deserialize<T>(serializer.Serialize(value));

    private sealed class Basket
    {
        private readonly List<string> _contents = [];
        private readonly List<string> _labels = ["new"];

        public IList<string> Items => new Collection<string>(_contents);

        public ICollection<string> Tags => new TagCollection(new Collection<string>(_labels), StringComparer.Ordinal);
    }

    private sealed class TagCollection(IList<string> tags, StringComparer comparer) : Collection<string>(tags)
    {
        public bool Has(string tag) => this.Contains(tag, comparer);
    }

    private sealed class Cashier
    {
        public static readonly List<string> Shared = ["sell"];

        private readonly List<string> _granted = Shared;

        public string Name { get; set; } = "";

        public IList<string> Rights => new Collection<string>(_granted);
    }

    private sealed class Settable
    {
        private List<int> _lines = [];

        public List<int> All { get => _lines; set => _lines = value; }

        public IEnumerable<int> Lines => _lines.Where(amount => amount > 0);
    }

    private sealed class Copying
    {
        private List<int> _lines = [];

        public int[] All { get => [.. _lines]; set => _lines = [.. value]; }

        public IReadOnlyList<int> Lines => _lines.FindAll(amount => amount > 0);
    }

    private sealed class Constructed(IReadOnlyList<int> all)
    {
        private readonly List<int> _lines = [.. all];

        public IReadOnlyList<int> All => _lines.AsReadOnly();

        public IEnumerable<int> Lines => _lines.Where(amount => amount > 0);
    }

    private sealed class Account
    {
        private readonly List<string> _roles = ["user"];

        public List<string> Former { get => field ?? ["user"]; set; }

        public IReadOnlyList<string> Roles => _roles.AsReadOnly();
    }
}
