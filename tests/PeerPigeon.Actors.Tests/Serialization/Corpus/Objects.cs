namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>The ways to declare and construct a type.</summary>
public static class Objects
{
    public static Sale PositionalRecord => new("1041", 999);
    public static Order NestedRecords => new(7, new("1041", 999), null);
    public static Ping EmptyRecord => new();
    public static Point RecordStruct => new(3, -4);
    public static MutableSize StructWithFields => new() { Width = 3, Height = 4 };
    public static Money StructWithConstructor => new(9.90m, "CHF");
    public static Customer SettableProperties => new() { Name = "Ada", Visits = 3 };
    public static Customer NullOverridesInitializer => new() { Name = null, Visits = 0 };
    public static Address InitAndRequired => new() { City = "Bern", Zip = 3011 };
    public static Account PrivateSetters => Account.Open("ada", 50);
    public static Savings InheritedPrivateSetters => new(2);
    public static Ticket GettersWithConstructor => new("A-7", 12);
    public static Price ConstructorDefaults => new(450, "CHF", null);
    public static Renamed ConstructorWithOtherNames => new("tea");
    public static Shipment SeveralConstructors => new("post", 3);
    public static Token PrivateConstructor => Token.Of("abc");
    public static Percentage ValidatingConstructor => new(40);
    public static Limits ReadonlyFields => new(8);
    public static Meter PropertyReturnsField => new Meter().Add(5);
    public static Wallet ComputedFromPrivateField => new Wallet().Add(250);
    public static Line ComputedProperty => new(3, 250);
    public static Label NormalizingSetter => new() { Text = " Tea " };
    public static Profile GetterOnlyChild => new() { Owner = { Name = "Ada" } };
    public static Defaults InitializerFromSharedObject => new() { Owner = new() { Name = "Ada" } };
    public static Envelope<Sale> GenericEnvelope => new("sale", new("1041", 999));
    public static Node Recursive => new() { Next = new() { Next = new() } };
    public static Node Cycle => Node.Ring();
    public static Dog DerivedAsItself => new() { Name = "Rex", Tricks = 2 };
    public static Animal DerivedAsBase => new Dog { Name = "Rex", Tricks = 2 };
    public static Envelope<Animal> DerivedInProperty => new("pet", new Dog { Name = "Rex", Tricks = 2 });
    public static Envelope<INamed> InterfaceProperty => new("pet", new Animal { Name = "Rex" });
    public static Kennel HiddenProperty => new() { Name = 7 };
    public static object AnonymousType => new { Receipt = "1041", Cents = 999 };
    public static Envelope<Func<int>> DelegateProperty => new("callback", () => 1);
    public static Envelope<Stream> StreamProperty => new("file", new MemoryStream([1]));
}

public sealed record Sale(string Receipt, int Cents);

public sealed record Order(int Number, Sale Sale, Sale? Refund);

public sealed record Ping;

public readonly record struct Point(int X, int Y);

public sealed record Price(int Cents, string Currency = "EUR", string? Note = "none");

public sealed record Envelope<T>(string Kind, T Body);

public sealed record Line(int Count, int Cents)
{
    public int Total => Count * Cents;
}

public struct MutableSize
{
    public int Width;
    public int Height;
}

public readonly struct Money(decimal amount, string currency)
{
    public decimal Amount { get; } = amount;
    public string Currency { get; } = currency;
}

public sealed class Customer
{
    public string? Name { get; set; } = "unknown";
    public int Visits { get; set; } = 1;
}

public sealed class Address
{
    public required string City { get; init; }
    public int Zip { get; init; }
}

public class Account
{
    public string Owner { get; private set; } = "";
    public int Balance { get; protected set; }

    public static Account Open(string owner, int balance) => new() { Owner = owner, Balance = balance };

    protected void Rename(string owner) => Owner = owner;
}

public sealed class Savings : Account
{
    public Savings() { }

    public Savings(int years)
    {
        Rename("ada");
        Balance = 100 * years;
    }
}

public sealed class Ticket(string seat, int row)
{
    public string Seat { get; } = seat;
    public int Row { get; } = row;
}

public sealed class Renamed(string text)
{
    public string Title { get; } = text;
}

public sealed class Shipment(string carrier, int parcels)
{
    public Shipment(string carrier) : this(carrier, 1) { }

    public string Carrier { get; } = carrier;
    public int Parcels { get; } = parcels;
}

public sealed class Token
{
    private Token() { }

    public string Value { get; private init; } = "";

    public static Token Of(string value) => new() { Value = value };
}

public sealed class Percentage(int value)
{
    public int Value { get; } = value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value));
}

public sealed class Limits
{
    public readonly int Players;

    public Limits() { }

    public Limits(int players) => Players = players;
}

public sealed class Meter
{
    private int _count;

    public int Count => _count;

    public Meter Add(int count)
    {
        _count += count;
        return this;
    }
}

public sealed class Wallet
{
    private int _cents;

    public decimal Total => _cents / 100m;

    public Wallet Add(int cents)
    {
        _cents += cents;
        return this;
    }
}

public sealed class Label
{
    public string Text { get; set => field = value.Trim().ToUpperInvariant(); } = "";
}

public sealed class Profile
{
    public Customer Owner { get; } = new();
}

public sealed class Defaults
{
    private static readonly Customer Guest = new() { Name = "guest" };

    public Customer Owner { get; set; } = Guest;

    // Shows whether reading has changed the shared object.
    public string? GuestName => Guest.Name;
}

public sealed class Node
{
    public Node? Next { get; set; }

    public static Node Ring()
    {
        Node node = new();
        node.Next = node;
        return node;
    }
}

public interface INamed
{
    string Name { get; }
}

public class Animal : INamed
{
    public string Name { get; set; } = "";
}

public sealed class Dog : Animal
{
    public int Tricks { get; set; }
}

public sealed class Kennel : Animal
{
    public new int Name { get; set; }
}
