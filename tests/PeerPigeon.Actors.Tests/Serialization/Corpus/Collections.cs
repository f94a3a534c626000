using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;

namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>Collections, and the ways in which a type exposes one.</summary>
public static class Collections
{
    public static Sale?[] ArrayOfRecords => [new("1041", 999), null];
    public static int[][] JaggedArray => [[1, 2], []];
    public static int[,] RectangularArray => new[,] { { 1, 2 }, { 3, 4 } };
    public static IReadOnlyList<int> CollectionExpression => [1, 2];
    public static IEnumerable<int> Query => Enumerable.Range(1, 4).Where(number => number % 2 == 0);
    public static Pair<HashSet<int>, SortedSet<int>> Sets => new([2, 1], [2, 1]);
    public static IReadOnlySet<int> ReadOnlySet => new HashSet<int> { 1, 2 };
    public static Pair<Stack<int>, Queue<int>> StackAndQueue => new(new([1, 2, 3]), new([1, 2, 3]));
    public static Pair<LinkedList<int>, ObservableCollection<int>> LinkedAndObservable => new(new([1, 2]), [1, 2]);
    public static Pair<ConcurrentQueue<int>, ConcurrentStack<int>> ConcurrentCollections => new(new([1, 2]), new([1, 2]));
    public static Pair<ImmutableArray<int>, ImmutableList<int>> ImmutableLists => new([1, 2], [3]);
    public static ImmutableStack<int> ImmutableStackOrder => [1, 2, 3];
    public static Envelope<ImmutableArray<int>> DefaultImmutableArray => new("none", default);
    public static ReadOnlyCollection<int> ReadOnlyWrapper => new([1, 2]);
    public static FrozenSet<int> Frozen => FrozenSet.Create(1);
    public static Envelope<PriorityQueue<string, int>> Priorities => new("jobs", new([("print", 1)]));
    public static Dictionary<string, int> TextKeys => new() { ["Tea"] = 1, ["tea"] = 2, ["$type"] = 3, [""] = 4 };
    public static Pair<Dictionary<int, int>, Dictionary<DayOfWeek, int>> IntAndEnumKeys => new(new() { [7] = 1 }, new() { [DayOfWeek.Friday] = 2 });
    public static Dictionary<Guid, List<Sale>> GuidKeys => new() { [Values.Identifier] = [new("1041", 999)] };
    public static Dictionary<Point, int> RecordKeys => new() { [new(1, 2)] = 3 };
    public static Dictionary<string, object?> ObjectValues => new() { ["count"] = 1, ["price"] = 1.10m, ["tags"] = new[] { "a" }, ["none"] = null };
    public static IReadOnlyDictionary<string, int> ImmutableMap => ImmutableSortedDictionary<string, int>.Empty.Add("tea", 1);
    public static List<Animal> DerivedItems => [new Dog { Name = "Rex", Tricks = 2 }];
    public static Tags ListSubclass => ["a", "b"];
    public static Page ListSubclassWithProperty => new(2) { "a" };
    public static Catalogue KeyedItems => [new("1041", 999)];
    public static Cart GetterOnlyList => new() { Items = { "tea" } };
    public static Menu InitializerWithItems => new() { Drinks = ["tea"], Sizes = { 3 } };
    public static Headers InitializerWithComparer => new() { Values = { ["Tenant"] = "north" } };
    public static Copying ConstructorCopiesItems => new([1, 2]);
    public static LazyList CreatedOnFirstUse => new() { Items = { 1 } };
    public static SharedDefault InitializerFromSharedList => new() { Items = [2] };
    public static FieldView FieldAsReadOnlyList => Holder.Filled<FieldView>();
    public static ReadOnlyView AsReadOnlyView => Holder.Filled<ReadOnlyView>();
    public static CachedView CachedWrapperView => Holder.Filled<CachedView>();
    public static WrappedView NewWrapperForEachCall => Holder.Filled<WrappedView>();
    public static CopiedView NewCopyForEachCall => Holder.Filled<CopiedView>();
    public static FilteredView FilteredViewOfSettableList => Holder.Filled<FilteredView>();
    public static TwoViews TwoViewsOfOneList => Holder.Filled<TwoViews>();
    public static Stock KeysOfDictionary => new() { Counts = { ["tea"] = 1 } };
}

public sealed class Tags : List<string>;

public sealed class Page(int number) : List<string>
{
    public int Number { get; } = number;
}

public sealed class Catalogue : KeyedCollection<string, Sale>
{
    protected override string GetKeyForItem(Sale item) => item.Receipt;
}

public sealed class Cart
{
    public List<string> Items { get; } = [];
}

public sealed class Menu
{
    public List<string> Drinks { get; set; } = ["water"];
    public List<int> Sizes { get; } = [1, 2];
}

public sealed class Headers
{
    public Dictionary<string, string> Values { get; set; } = new(StringComparer.OrdinalIgnoreCase);
    public bool IgnoresCase => Values.ContainsKey("TENANT");
}

public sealed class Copying(IReadOnlyList<int> items)
{
    public IReadOnlyList<int> Items { get; } = [.. items];
}

public sealed class LazyList
{
    private List<int>? _items;

    public List<int> Items => _items ??= [];
}

public sealed class SharedDefault
{
    private static readonly List<int> Usual = [1];

    public List<int> Items { get; set; } = Usual;

    // Shows whether reading has changed the shared list.
    public int UsualSum => Usual.Sum();
}

public sealed class Stock
{
    public Dictionary<string, int> Counts { get; } = [];
    public IEnumerable<string> Names => Counts.Keys;
}

/// <summary>Lets the samples fill the private list of a type.</summary>
public interface IHolder
{
    void Add(int amount);
}

public static class Holder
{
    public static T Filled<T>() where T : IHolder, new()
    {
        T holder = new();
        foreach (int amount in new[] { 5, -2, 3 })
            holder.Add(amount);
        return holder;
    }
}

public sealed class FieldView : IHolder
{
    private readonly List<int> _amounts = [];

    public IReadOnlyList<int> Amounts => _amounts;

    public void Add(int amount) => _amounts.Add(amount);
}

public sealed class ReadOnlyView : IHolder
{
    private readonly List<int> _amounts = [];

    public IReadOnlyCollection<int> Amounts => _amounts.AsReadOnly();

    public void Add(int amount) => _amounts.Add(amount);
}

public sealed class CachedView : IHolder
{
    private readonly List<int> _entries = [];

    public CachedView() => Amounts = new(_entries);

    public ReadOnlyCollection<int> Amounts { get; }

    public void Add(int amount) => _entries.Add(amount);
}

public sealed class WrappedView : IHolder
{
    private readonly List<int> _entries = [];

    public IList<int> Amounts => new Collection<int>(_entries);

    public void Add(int amount) => _entries.Add(amount);
}

public sealed class CopiedView : IHolder
{
    private readonly List<int> _amounts = [];

    public int[] Amounts => [.. _amounts];

    public void Add(int amount) => _amounts.Add(amount);
}

public sealed class FilteredView : IHolder
{
    private List<int> _credits = [];

    public List<int> Everything { get => _credits; set => _credits = value; }
    public IEnumerable<int> Credits => _credits.Where(amount => amount > 0);

    public void Add(int amount) => _credits.Add(amount);
}

public sealed class TwoViews : IHolder
{
    public List<int> Amounts { get; } = [];
    public IList<int> Alias => Amounts;

    public void Add(int amount) => Amounts.Add(amount);
}
